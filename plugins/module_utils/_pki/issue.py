# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generates keys, CAs, requests and certificates (pure): PEM bytes in, PEM bytes out.

What comes out has the shape of kubeadm's own certificates, see
https://kubernetes.io/docs/setup/best-practices/certificates/
Needs the Python library cryptography, 36 or newer.
"""

from __future__ import annotations

import ipaddress
import shutil
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from functools import lru_cache
from typing import Any, Union

from .._core import interpreter
from .._core.errors import KubeopsError, Refusal
from . import load

try:
    from cryptography import x509
    from cryptography.exceptions import UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

    HAS_CRYPTOGRAPHY = True
except ImportError:
    HAS_CRYPTOGRAPHY = False

SERVER = "server"
CLIENT = "client"
USAGES = (SERVER, CLIENT)
# The curve by the kind of key, as cryptography names it; its class has that name in capitals.
CURVES = {"ecdsa-p256": "secp256r1", "ecdsa-p384": "secp384r1", "ecdsa-p521": "secp521r1"}
KEY_TYPES = ("rsa-2048", "rsa-3072", "rsa-4096", *CURVES)
# A peer whose clock is a little behind accepts a newly issued certificate.
CLOCK_SKEW = timedelta(minutes=5)
UTC = timezone.utc

PrivateKey = Union["rsa.RSAPrivateKey", "ec.EllipticCurvePrivateKey"]


@dataclass(frozen=True)
class Leaf:
    """The subject, SANs and usages of a certificate.

    Attributes:
        common_name: the user, for a client of Kubernetes.
        organizations: the groups, for a client of Kubernetes.
        dns_names, ip_addresses: subject alternative names.
        usages: out of ``server`` and ``client``.
    """

    common_name: str
    organizations: tuple[str, ...] = ()
    dns_names: tuple[str, ...] = ()
    ip_addresses: tuple[str, ...] = ()
    usages: tuple[str, ...] = (CLIENT,)


def require_cryptography() -> None:
    """Raise KubeopsError where the library is missing on the node."""
    if not HAS_CRYPTOGRAPHY:
        raise KubeopsError(
            "the Python library cryptography is missing on this node",
            fix=interpreter.cryptography_fix(interpreter.other(), apt=bool(shutil.which("apt-get"))),
        )


def make_key(kind: str = "rsa-2048") -> bytes:
    """Return a new private key as PEM, unencrypted, in the format that kubeadm writes. Secret."""
    return _key_pem(_generate(kind))


def _generate(kind: str) -> PrivateKey:
    require_cryptography()
    if kind in CURVES:
        return ec.generate_private_key(getattr(ec, CURVES[kind].upper())())
    if kind in KEY_TYPES:
        return rsa.generate_private_key(public_exponent=65537, key_size=int(kind.partition("-")[2]))
    raise KubeopsError(f"unknown key type {kind!r}", fix=f"use one of {', '.join(KEY_TYPES)}")


def _key_pem(key: PrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.TraditionalOpenSSL, serialization.NoEncryption()
    )


def make_ca(key: bytes, common_name: str, now: datetime, valid_for: timedelta) -> bytes:
    """Return a self-signed CA certificate for this key."""
    private = _private_key(key)
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])
    builder = (
        x509.CertificateBuilder()
        .subject_name(name)
        .issuer_name(name)
        .public_key(private.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(_whole_second(now - CLOCK_SKEW))
        .not_valid_after(_whole_second(now + valid_for))
        .add_extension(_key_usage(signs_certificates=True), critical=True)
        .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(private.public_key()), critical=False)
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(common_name)]), critical=False)
    )
    return builder.sign(private, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def make_csr(key: bytes, leaf: Leaf) -> bytes:
    """Return a CSR for this leaf, signed by its key. It contains no secret."""
    return _csr(_private_key(key), leaf)


def _csr(private: PrivateKey, leaf: Leaf) -> bytes:
    builder = x509.CertificateSigningRequestBuilder().subject_name(_subject(leaf))
    names = _alternative_names(leaf)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    builder = builder.add_extension(_extended_usage(leaf), critical=False)
    return builder.sign(private, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def sign(csr: bytes, leaf: Leaf, ca_cert: bytes, ca_key: bytes, now: datetime, valid_for: timedelta) -> bytes:
    """Return a certificate for the key in the CSR, with the subject, SANs and usages of leaf.

    The certificate expires with its CA at the latest. ca_cert may hold several
    certificates: the first signs, as with kubeadm. Raises Refusal where the request
    asks for another subject or other names than leaf, where its signature is wrong,
    where the CA's key does not belong to its certificate, or where the CA has expired.
    """
    request = _request(csr)
    _require_same(request, leaf)
    return _certify(request.public_key(), leaf, ca_cert, ca_key, now, valid_for)


def extend(certificate: bytes, ca_cert: bytes, ca_key: bytes, now: datetime, valid_for: timedelta) -> bytes:
    """Return a new certificate with the key, subject, SANs and usages of this one, whose issuer is not checked."""
    old = _certificate(certificate, "the certificate")
    return _certify(old.public_key(), _leaf(old), ca_cert, ca_key, now, valid_for)


def _certify(key: Any, leaf: Leaf, ca_cert: bytes, ca_key: bytes, now: datetime, valid_for: timedelta) -> bytes:
    authority = _certificate(ca_cert, "the CA certificate")
    private = _private_key(ca_key)
    begin, end = validity(authority)
    _require_able(authority, private, end, now)
    builder = (
        x509.CertificateBuilder()
        .subject_name(_subject(leaf))
        .issuer_name(authority.subject)
        .public_key(key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(_whole_second(max(begin, now - CLOCK_SKEW)))
        .not_valid_after(_whole_second(min(end, now + valid_for)))
        .add_extension(_key_usage(signs_certificates=False), critical=True)
        .add_extension(_extended_usage(leaf), critical=False)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(_authority_key(authority), critical=False)
    )
    names = _alternative_names(leaf)
    if names:
        builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=False)
    return builder.sign(private, hashes.SHA256()).public_bytes(serialization.Encoding.PEM)


def issue(
    leaf: Leaf, ca_cert: bytes, ca_key: bytes, now: datetime, valid_for: timedelta, kind: str = "rsa-2048"
) -> tuple[bytes, bytes]:
    """Return (key, certificate) where key and CA are on the same node."""
    key = _generate(kind)  # loading it from PEM would test its primes again
    return _key_pem(key), sign(_csr(key, leaf), leaf, ca_cert, ca_key, now, valid_for)


def leaf_of(certificate: bytes) -> Leaf:
    """Return a certificate's subject, SANs and usages, so that a renewal can keep them."""
    return _leaf(_certificate(certificate, "the certificate"))


def leaf_of_csr(csr: bytes) -> Leaf:
    """Return what a request asks for; raises Refusal where its signature is wrong."""
    return _leaf(_request(csr))


def _leaf(signed: x509.Certificate | x509.CertificateSigningRequest) -> Leaf:
    usages = load.extension(signed.extensions, x509.ExtendedKeyUsage) or ()
    known = {ExtendedKeyUsageOID.SERVER_AUTH: SERVER, ExtendedKeyUsageOID.CLIENT_AUTH: CLIENT}
    return Leaf(*_names_of(signed), usages=tuple(known[usage] for usage in usages if usage in known))


def same_key(key: bytes, signed: bytes) -> bool:
    """Tell whether a private key belongs to a certificate or a request."""
    other = _request(signed) if b"REQUEST-----" in signed else _certificate(signed, "the certificate")
    return load.public_key_bytes(_private_key(key).public_key()) == load.public_key_bytes(other.public_key())


def key_type(certificate: bytes) -> str:
    """Return a certificate's key type, so that a renewal can keep it; rsa-2048 for unsupported types."""
    key = _certificate(certificate, "the certificate").public_key()
    if isinstance(key, ec.EllipticCurvePublicKey):
        return next((kind for kind, curve in CURVES.items() if curve == key.curve.name), "ecdsa-p256")
    kind = f"rsa-{key.key_size}" if isinstance(key, rsa.RSAPublicKey) else ""
    return kind if kind in KEY_TYPES else "rsa-2048"


def is_issued_by(certificate: bytes, ca_cert: bytes) -> bool:
    """Tell whether the (first) CA's key signed this certificate."""
    return load.signed_by(load.certificates(certificate)[0], load.certificates(ca_cert)[0])


def serial(certificate: bytes) -> str:
    """Return the serial number, hexadecimal in capitals as openssl prints it."""
    return f"{_certificate(certificate, 'the certificate').serial_number:X}"


def validity(certificate: bytes | x509.Certificate) -> tuple[datetime, datetime]:
    """Return (not before, not after) in UTC, with the cryptography at hand."""
    parsed = _certificate(certificate, "the certificate") if isinstance(certificate, bytes) else certificate
    return load.validity(parsed)


def require_able(ca_cert: bytes, ca_key: bytes, now: datetime) -> None:
    """Raise Refusal if the CA has expired or its key does not match; KubeopsError if it is unreadable."""
    authority = _certificate(ca_cert, "the CA certificate")
    _require_able(authority, _private_key(ca_key), validity(authority)[1], now)


def _require_able(authority: x509.Certificate, key: PrivateKey, end: datetime, now: datetime) -> None:
    if load.public_key_bytes(key.public_key()) != load.public_key_bytes(authority.public_key()):
        raise Refusal(
            "the CA key does not match the CA certificate",
            seen=f"certificate of {authority.subject.rfc4514_string()}",
            fix="restore the matching certificate and key from a backup or another control plane",
            rule="ca_key_mismatch",
        )
    if end <= now:
        raise Refusal(
            "the CA itself has expired",
            seen=f"{authority.subject.rfc4514_string()} expired on {end:%Y-%m-%d %H:%M} UTC",
            fix="rotate the CA manually (https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/); "
            "the rotate_ca playbook needs a working cluster",
            rule="ca_expired",
        )


def _require_same(request: x509.CertificateSigningRequest, leaf: Leaf) -> None:
    asked = _names_of(request)
    wanted = (
        leaf.common_name,
        leaf.organizations,
        leaf.dns_names,
        tuple(str(ipaddress.ip_address(address)) for address in leaf.ip_addresses),
    )
    for label, got, want in zip(("common name", "organizations", "DNS names", "addresses"), asked, wanted):
        if sorted(got) != sorted(want):
            raise Refusal(
                "the certificate signing request does not match the expected subject or SANs",
                seen=f"{label}: requested {_shown(got)}, expected {_shown(want)}",
                fix="generate a new request",
                rule="csr_differs",
            )


def _names_of(
    signed: x509.Certificate | x509.CertificateSigningRequest,
) -> tuple[str, tuple[str, ...], tuple[str, ...], tuple[str, ...]]:
    """Common name, organizations, DNS names, addresses."""
    common = [str(entry.value) for entry in signed.subject.get_attributes_for_oid(NameOID.COMMON_NAME)]
    groups = [str(entry.value) for entry in signed.subject.get_attributes_for_oid(NameOID.ORGANIZATION_NAME)]
    names = load.extension(signed.extensions, x509.SubjectAlternativeName)
    dns = names.get_values_for_type(x509.DNSName) if names else []
    addresses = names.get_values_for_type(x509.IPAddress) if names else []
    return "".join(common[:1]), tuple(groups), tuple(dns), tuple(str(address) for address in addresses)


def _subject(leaf: Leaf) -> x509.Name:
    groups = [x509.NameAttribute(NameOID.ORGANIZATION_NAME, group) for group in leaf.organizations]
    return x509.Name([*groups, x509.NameAttribute(NameOID.COMMON_NAME, leaf.common_name)])


def _alternative_names(leaf: Leaf) -> list[x509.GeneralName]:
    names: list[x509.GeneralName] = [x509.DNSName(name) for name in leaf.dns_names]
    return names + [x509.IPAddress(ipaddress.ip_address(address)) for address in leaf.ip_addresses]


def _key_usage(*, signs_certificates: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=True,
        content_commitment=False,
        key_encipherment=True,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=signs_certificates,
        crl_sign=False,
        encipher_only=False,
        decipher_only=False,
    )


def _extended_usage(leaf: Leaf) -> x509.ExtendedKeyUsage:
    oids = {SERVER: ExtendedKeyUsageOID.SERVER_AUTH, CLIENT: ExtendedKeyUsageOID.CLIENT_AUTH}
    return x509.ExtendedKeyUsage([oids[usage] for usage in leaf.usages])


def _authority_key(authority: x509.Certificate) -> x509.AuthorityKeyIdentifier:
    identifier = load.extension(authority.extensions, x509.SubjectKeyIdentifier)
    if identifier is None:
        return x509.AuthorityKeyIdentifier.from_issuer_public_key(authority.public_key())  # type: ignore[arg-type]
    return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(identifier)


def _certificate(pem: bytes, what: str) -> x509.Certificate:
    require_cryptography()
    parsed: x509.Certificate = _whole(x509.load_pem_x509_certificate, pem, f"{what} is not a valid PEM certificate")
    return parsed


def _request(pem: bytes) -> x509.CertificateSigningRequest:
    require_cryptography()
    what = "the request is not a valid PEM certificate signing request"
    request: x509.CertificateSigningRequest = _whole(x509.load_pem_x509_csr, pem, what)
    if not request.is_signature_valid:
        raise Refusal(
            "the certificate signing request has an invalid signature",
            fix="generate a new request",
            rule="csr_signature",
        )
    return request


def _whole(read: Callable[[bytes], Any], pem: bytes, what: str) -> Any:
    """Parse all of it now: the library reads names, keys and extensions only once they are asked for."""
    try:
        parsed = read(pem)
        for part in ("subject", "issuer", "extensions", "is_signature_valid"):
            getattr(parsed, part, None)  # a request has no issuer, a certificate does not verify itself
        parsed.public_key()
        return parsed
    except BaseException as error:
        # A panic in its Rust code arrives as PanicException, which is not an Exception.
        if not isinstance(error, Exception) and type(error).__name__ != "PanicException":
            raise
        raise KubeopsError(what, seen=f"{type(error).__name__}: {error}"[:200]) from error


@lru_cache(maxsize=8)
def _private_key(pem: bytes) -> PrivateKey:
    """Loading an RSA key tests its primes, and a CA's key signs many certificates."""
    require_cryptography()
    try:
        key = serialization.load_pem_private_key(pem, password=None)
    except (TypeError, ValueError, UnsupportedAlgorithm) as error:
        # The library's text names the defect, never the key.
        raise KubeopsError("the key is not an unencrypted PEM private key", seen=type(error).__name__) from error
    if not isinstance(key, (rsa.RSAPrivateKey, ec.EllipticCurvePrivateKey)):
        raise KubeopsError("the private key is neither RSA nor ECDSA", seen=type(key).__name__)
    return key


def _whole_second(moment: datetime) -> datetime:
    return moment.astimezone(UTC).replace(microsecond=0)


def _shown(value: str | Sequence[str]) -> str:
    return value if isinstance(value, str) else ", ".join(value) or "none"
