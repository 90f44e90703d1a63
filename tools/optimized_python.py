# SPDX-License-Identifier: GPL-3.0-or-later
"""A faster Python for ``.build/venv``, if the machine's is from pyenv; standard library only, Python 3.9 and newer.

By default, pyenv compiles Python without profile-guided optimization. Linters and Ansible then need about a quarter
more CPU time than with the build of conda-forge.
"""

from __future__ import annotations

import platform
import shutil
import ssl
import subprocess
import sys
from pathlib import Path

from tools import packages, paths

PREFIX = paths.BUILD / "python"
PROGRAM = PREFIX / "bin" / "python3.13"
PACKAGES = {
    "bzip2-1.0.8-hda65f42_10.conda": "1a0d382c515ebf55f8ee1f38c8b81bc95af5c2acc42ad53b66bc5df932032f96",
    "libexpat-2.8.5-hd2095e1_0.conda": "6de73033a7c5f712c9c5a54124e4581e025691029835e5bceaf10a333a7e7bc0",
    "libffi-3.7.0-h81df57d_1.conda": "c8c7583ef063bc3c430f1d48298e5ad24f796a35c22ed5b14183325825a61106",
    "libgcc-16.2.0-ha9f2e26_7.conda": "e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea",
    "liblzma-5.8.3-hb03c661_1.conda": "9787df8c22a59c9a70d3e5a10db9ad663485e75e9ccc3f09bd092cb7b95e0dab",
    "libmpdec-4.0.0-hb03c661_2.conda": "46820b4a835e175940ae20bec00fdddaff804cda27a1408ab1b95e77a2196437",
    "libsqlite-3.54.1-h0737f62_100.conda": "107ba2f9134b45a6fdaf8d2485f432e3a643fdfaf711a325d0c9139b580b3523",
    "libuuid-2.42.4-hcfc3c73_0.conda": "f34b8d1de9a2bf62476d8608057d9b8a918d97444236dc53a47128f2fae79041",
    "libzlib-1.3.2-h25fd6f3_3.conda": "eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736",
    "ncurses-6.6-hdb14827_1.conda": "5d46557214ed184381dafe835b7c94a474a1c3b307a08a250b1ea4779b44ffb3",
    "openssl-3.6.5-h781a0a9_0.conda": "9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c",
    "python-3.13.16-hf47f18c_102_cp313.conda": "38d9b47548304992a6bcdc9bc5472730a77178047ecee142381acf626984c5d2",
    "readline-8.3-hd6e31c0_1.conda": "01b3fe073a66e321970d09e04b388708f8cbdca5cdfbfcb7c9eeb470ad10383d",
}
TIME_ZONES = Path("/usr/share/zoneinfo")


def is_slow(python: str) -> bool:
    """Whether pyenv has built this interpreter without optimizations."""
    if ".pyenv" not in Path(python).resolve().parts:
        return False
    code = "import sysconfig; print(sysconfig.get_config_var('CONFIG_ARGS'))"
    options = subprocess.run([python, "-c", code], check=True, capture_output=True, text=True).stdout
    return "--enable-optimizations" not in options


def available() -> bool:
    """Whether the packages can be installed on this machine."""
    return (sys.platform, platform.machine()) == ("linux", "x86_64") and any(map(shutil.which, packages.CONDA_CLIENTS))


def install() -> None:
    """It gets the machine's trusted CAs and time zones. The stamp comes last: an interrupted run is repeated."""
    stamp, wanted = PREFIX / "kubeops.stamp", "\n".join(PACKAGES)
    if stamp.is_file() and stamp.read_text() == wanted:
        return
    print(f"Installing an optimized {PROGRAM.name} from conda-forge into {PREFIX}", flush=True)
    if PREFIX.exists():
        shutil.rmtree(PREFIX)
    packages.from_conda_forge(PACKAGES, PREFIX)
    trusted = ssl.get_default_verify_paths()
    for name, target in (("ssl/cert.pem", trusted.cafile), ("share/zoneinfo", str(TIME_ZONES))):
        if target:
            (PREFIX / name).symlink_to(target)
    stamp.write_text(wanted)


def instead_of(python: str) -> str:
    """The optimized interpreter of the same minor version, if this one is slow and it can be installed."""
    if Path(python).name != PROGRAM.name or not available() or not is_slow(python):
        return python
    try:
        install()
    except packages.PackageError as error:
        print(f"Could not install it, so tests run with the slower {python}. {error}", flush=True)
        return python
    return str(PROGRAM)
