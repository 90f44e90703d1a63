# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads PEM and DER into the model (pure). Whatever the input, the outcome is the model or Unreadable.

Works with cryptography 36 and newer, hence no function that came later, such as
load_pem_x509_certificates (39) or not_valid_after_utc (42).
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from datetime import datetime, timezone
from functools import lru_cache
from typing import Any, TypeVar

from . import pem, rsa_key
from .model import CLIENT_AUTH, KEY_USAGES, SERVER_AUTH, Certificate, Key, Request, Unreadable

try:
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, ed448, ed25519, padding, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID, SignatureAlgorithmOID

    PSS_HASHES = (hashes.SHA256, hashes.SHA384, hashes.SHA512)
    HAS_CRYPTOGRAPHY = True
except ImportError:
    HAS_CRYPTOGRAPHY = False

MAX_BYTES = 1024 * 1024
MAX_CERTIFICATES = 1000  # in one file: a bundle of public CAs has about 150
CERTIFICATE = "CERTIFICATE"
REQUESTS = ("CERTIFICATE REQUEST", "NEW CERTIFICATE REQUEST")
PUBLIC_KEY = "PUBLIC KEY"
RSA_PUBLIC_KEY = "RSA PUBLIC KEY"

_BEGIN = b"-----BEGIN "
_SEQUENCE = b"\x30"
_DEFECT = re.compile(r"[^\x20-\x7e]+")
_Read = TypeVar("_Read")


def certificates(data: bytes) -> tuple[Certificate, ...]:
    """Return every certificate of a PEM file or the one of a DER file; other PEM blocks are ignored."""
    ders = _blocks_or_der(data, CERTIFICATE)
    if not ders:
        raise _nothing(data, "certificate")
    if len(ders) > MAX_CERTIFICATES:
        raise Unreadable(
            "too_large", f"the file contains more than {MAX_CERTIFICATES} certificates", f"found {len(ders)}"
        )
    return tuple(_guarded(_certificate, der, "certificate") for der in ders)


def private_key(data: bytes) -> Key:
    """Return the public information about the first private key of a PEM or DER file."""
    blocks = [(label, der) for label, der in pem.blocks(data) if label.endswith("PRIVATE KEY")]
    if not blocks and data[:1] == _SEQUENCE:
        blocks = [("PRIVATE KEY", data)]
    if not blocks:
        raise _nothing(data, "key")
    label, der = blocks[0]
    if label == "ENCRYPTED PRIVATE KEY" or not der:
        raise Unreadable("encrypted", "the private key is encrypted; Kubernetes cannot use a key with a passphrase")
    return _guarded(_private_key, der, "private key")


def public_keys(data: bytes) -> tuple[Key, ...]:
    """Return every public key of a PEM file, which in a rotation holds several."""
    blocks = [(label, der) for label, der in pem.blocks(data) if label in (PUBLIC_KEY, RSA_PUBLIC_KEY)]
    if not blocks:
        raise _nothing(data, "key")
    ders = (der if label == PUBLIC_KEY else pem.written([(label, der)]) for label, der in blocks)
    return tuple(_guarded(_public_key, der, "public key") for der in ders)


def request(data: bytes) -> Request:
    """Return the certificate signing request of a PEM or DER file."""
    ders = _blocks_or_der(data, *REQUESTS)
    if not ders:
        raise _nothing(data, "certificate signing request")
    return _guarded(_request, ders[0], "certificate signing request")


def signed_by(certificate: Certificate, authority: Certificate) -> bool:
    """Tell whether the authority's key signed this certificate."""
    if certificate.issuer != authority.subject:
        return False
    try:
        return _guarded(lambda der: _verifies(der, authority.public_key), certificate.der, "signature")
    except Unreadable:
        return False


def anchors(certificates: Sequence[Certificate], authorities: Sequence[Certificate]) -> list[Certificate]:
    """Return the authorities that a file's certificates lead to: the leaf, then each CA that signed the one before."""
    chain = list(certificates[:1])
    for other in certificates[1:]:
        if other.is_ca and signed_by(chain[-1], other):
            chain.append(other)
    return [authority for authority in authorities if any(signed_by(link, authority) for link in chain)]


def _blocks_or_der(data: bytes, *labels: str) -> list[bytes]:
    if data[:1] == _SEQUENCE and _BEGIN not in data:  # text before a PEM block may begin with 0 too
        return [data]
    return [der for label, der in pem.blocks(data) if label in labels]


def _nothing(data: bytes, wanted: str) -> Unreadable:
    """Describe what the input contains instead."""
    problem = "no_key" if wanted == "key" else "no_certificate"
    if not data.strip():
        return Unreadable("empty", "the file is empty")
    found = sorted({label for label, _der in pem.blocks(data)})
    if found:
        return Unreadable(problem, f"the file contains no {wanted}", f"found {', '.join(found)[:200]}")
    kind = "binary data" if b"\0" in data[:1024] else "text"
    return Unreadable("malformed", f"the file contains no {wanted} in PEM or DER", f"{kind}, {len(data)} bytes")


def _guarded(read: Callable[[bytes], _Read], data: bytes, what: str) -> _Read:
    """Run a parser of cryptography: any defect of the input, even one that makes it panic, is Unreadable."""
    if not HAS_CRYPTOGRAPHY:
        raise Unreadable("unsupported", "the Python library cryptography is missing on this node")
    try:
        return read(data)
    except Unreadable:
        raise
    except BaseException as error:
        # A panic in its Rust code arrives as PanicException, which is not an Exception.
        if not isinstance(error, Exception) and type(error).__name__ != "PanicException":
            raise
        raise Unreadable("malformed", f"the {what} cannot be parsed", _defect(error)) from None


def _defect(error: BaseException) -> str:
    """The library's message, without long quotations of the input."""
    return f"{type(error).__name__}: {_DEFECT.sub(' ', str(error))}"[:200]


def _certificate(der: bytes) -> Certificate:
    parsed = x509.load_der_x509_certificate(der)
    extensions = parsed.extensions
    dns_names, addresses = _alternative_names(extensions)
    public = parsed.public_key()
    key_type, bits = _kind(public)
    begin, end = validity(parsed)
    basic = extension(extensions, x509.BasicConstraints)
    return Certificate(
        subject=parsed.subject.rfc4514_string(),
        issuer=parsed.issuer.rfc4514_string(),
        common_name="".join(_attributes(parsed.subject, NameOID.COMMON_NAME)[:1]),
        organizations=_attributes(parsed.subject, NameOID.ORGANIZATION_NAME),
        serial=f"{parsed.serial_number:x}",
        dns_names=dns_names,
        ip_addresses=addresses,
        usages=_usages(extensions),
        is_ca=bool(basic and basic.ca),
        not_before=begin,
        not_after=end,
        key_type=key_type,
        key_bits=bits,
        signature_hash=getattr(_signature_hash(parsed), "name", ""),
        fingerprint=parsed.fingerprint(hashes.SHA256()).hex(),
        public_key=public_key_bytes(public),
        der=der,
    )


@lru_cache(maxsize=32)  # see _load_private; a diagnosis reads each key twice
def _private_key(der: bytes) -> Key:
    if numbers := rsa_key.public_numbers(der):
        public = rsa.RSAPublicNumbers(*numbers).public_key()
        return Key(*_kind(public), private=True, public_key=public_key_bytes(public))
    private = _load_private(der)
    return Key(*_kind(private), private=True, public_key=public_key_bytes(private.public_key()))


def _load_private(der: bytes) -> Any:
    """Validating an RSA key's primes takes up to 0.1 s, and is not needed to match it with a certificate."""
    try:
        return serialization.load_der_private_key(der, password=None, unsafe_skip_rsa_key_validation=True)
    except TypeError:  # cryptography before 39, or a key that is encrypted: the call below tells which
        pass
    try:
        return serialization.load_der_private_key(der, password=None)
    except TypeError as error:
        raise Unreadable("encrypted", "the private key is encrypted") from error


def _public_key(der: bytes) -> Key:
    load = serialization.load_pem_public_key if der[:1] == b"-" else serialization.load_der_public_key
    public = load(der)
    return Key(*_kind(public), private=False, public_key=public_key_bytes(public))


def _request(der: bytes) -> Request:
    parsed = x509.load_der_x509_csr(der)
    extensions = parsed.extensions
    dns_names, addresses = _alternative_names(extensions)
    public = parsed.public_key()
    key_type, bits = _kind(public)
    return Request(
        subject=parsed.subject.rfc4514_string(),
        common_name="".join(_attributes(parsed.subject, NameOID.COMMON_NAME)[:1]),
        organizations=_attributes(parsed.subject, NameOID.ORGANIZATION_NAME),
        dns_names=dns_names,
        ip_addresses=addresses,
        usages=_usages(extensions),
        other_names=_other_names(extensions),
        key_type=key_type,
        key_bits=bits,
        signed=bool(parsed.is_signature_valid),
        public_key=public_key_bytes(public),
    )


def _verifies(der: bytes, authority_spki: bytes) -> bool:
    parsed = x509.load_der_x509_certificate(der)
    public = serialization.load_der_public_key(authority_spki)
    signature, signed = parsed.signature, parsed.tbs_certificate_bytes
    try:
        if isinstance(public, rsa.RSAPublicKey):
            if parsed.signature_algorithm_oid == SignatureAlgorithmOID.RSASSA_PSS:
                return any(_verifies_pss(public, signature, signed, kind()) for kind in PSS_HASHES)
            public.verify(signature, signed, padding.PKCS1v15(), _hash(parsed))
        elif isinstance(public, ec.EllipticCurvePublicKey):
            public.verify(signature, signed, ec.ECDSA(_hash(parsed)))
        elif isinstance(public, (ed25519.Ed25519PublicKey, ed448.Ed448PublicKey)):
            public.verify(signature, signed)
        else:
            return False
    except InvalidSignature:
        return False
    return True


def _verifies_pss(public: Any, signature: bytes, signed: bytes, kind: Any) -> bool:
    """Verify as Go does: MGF1 with the same hash, salt of hash length. cryptography < 41 exposes no parameters."""
    try:
        public.verify(signature, signed, padding.PSS(padding.MGF1(kind), kind.digest_size), kind)
    except InvalidSignature:
        return False
    return True


def _hash(parsed: Any) -> Any:
    algorithm = parsed.signature_hash_algorithm
    if algorithm is None:
        raise ValueError("the signature has no hash algorithm for this key type")
    return algorithm


def _signature_hash(parsed: Any) -> Any:
    try:
        return parsed.signature_hash_algorithm
    except Exception:  # UnsupportedAlgorithm: the certificate can still be checked
        return None


def validity(parsed: Any) -> tuple[datetime, datetime]:
    """Return (not before, not after) of a parsed certificate in UTC."""
    if hasattr(parsed, "not_valid_after_utc"):
        return parsed.not_valid_before_utc, parsed.not_valid_after_utc
    # Before cryptography 42 these were naive, and still UTC.
    utc = timezone.utc
    return parsed.not_valid_before.replace(tzinfo=utc), parsed.not_valid_after.replace(tzinfo=utc)


def _attributes(name: Any, oid: Any) -> tuple[str, ...]:
    return tuple(_text(attribute.value) for attribute in name.get_attributes_for_oid(oid))


def _text(value: str | bytes) -> str:
    return value.decode("utf-8", "replace") if isinstance(value, bytes) else value


def _alternative_names(extensions: Any) -> tuple[tuple[str, ...], tuple[str, ...]]:
    names = extension(extensions, x509.SubjectAlternativeName)
    if names is None:
        return (), ()
    dns = names.get_values_for_type(x509.DNSName)
    return tuple(dns), tuple(str(address) for address in names.get_values_for_type(x509.IPAddress))


def _other_names(extensions: Any) -> tuple[str, ...]:
    """Kinds of alternative names besides DNS names and addresses."""
    names = extension(extensions, x509.SubjectAlternativeName) or ()
    kinds = {type(name).__name__ for name in names if not isinstance(name, (x509.DNSName, x509.IPAddress))}
    return tuple(sorted(kinds))


def _usages(extensions: Any) -> tuple[str, ...]:
    usage = extension(extensions, x509.KeyUsage)
    extended = extension(extensions, x509.ExtendedKeyUsage) or ()
    words = {ExtendedKeyUsageOID.SERVER_AUTH: SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH: CLIENT_AUTH}
    plain = [word for attribute, word in KEY_USAGES.items() if usage is not None and getattr(usage, attribute)]
    return (*plain, *(words.get(oid, oid.dotted_string) for oid in extended))


def extension(extensions: Any, kind: Any) -> Any:
    try:
        return extensions.get_extension_for_class(kind).value
    except x509.ExtensionNotFound:
        return None


def _kind(key: Any) -> tuple[str, int]:
    """(type, bits) of a private or public key."""
    if isinstance(key, (rsa.RSAPublicKey, rsa.RSAPrivateKey)):
        return "RSA", key.key_size
    if isinstance(key, (ec.EllipticCurvePublicKey, ec.EllipticCurvePrivateKey)):
        return "ECDSA", key.key_size
    if isinstance(key, (ed25519.Ed25519PublicKey, ed25519.Ed25519PrivateKey)):
        return "Ed25519", 256
    if isinstance(key, (ed448.Ed448PublicKey, ed448.Ed448PrivateKey)):
        return "Ed448", 456
    # By name, because cryptography has deprecated its module dsa and will remove it.
    if type(key).__name__.lstrip("_") in ("DSAPublicKey", "DSAPrivateKey"):
        return "DSA", key.key_size
    raise Unreadable("unsupported", "Kubernetes does not support this key type", type(key).__name__)


def public_key_bytes(public: Any) -> bytes:
    """A public key as DER, in which form keys are compared."""
    form = (serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return bytes(public.public_bytes(*form))
