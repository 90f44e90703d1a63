# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ``ansible-test sanity`` under one of the two ansible-cores, without containers and with no network but PyPI.

ansible-test wants the collection at a real path, so it gets a copy of what a commit would hold.
Its home is under .build, so nothing is left in the caller's, and each core has its own: both run side by side,
and nothing keeps them from making the same environment at the same time.
"""

from __future__ import annotations

import ast
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from tools import paths
from tools.checks.report import SKIPPED

SANITY = paths.BUILD / "sanity"
CORES = {"newest": paths.VENV_NEWEST, "oldest": paths.VENV_OLDEST}
NODE_PYTHONS = ("3.9", "3.10", "3.11")
STYLE_TESTS = ("pep8", "yamllint", "shellcheck")
# The oldest core repeats nothing that another check does: the newest core compiles all files, and the check
# artifact-oldest loads all documentation.
REPEATED_TESTS = (*STYLE_TESTS, "compile", "import", "ansible-doc")
# It runs antsibull-changelog, which is a check of its own.
NO_CHANGELOG = "--skip-test=changelog"
# The oldest core runs it. The newest one installs a dependency of it from GitHub (sanity.pylint.txt of ansible-test).
NO_PYLINT = "--skip-test=pylint"
FULL = "KUBEOPS_E2E_FULL"
NODE_FOLDERS = ("modules", "module_utils")
ABSOLUTE = "ansible_collections.kubeops.cluster."

# ansible-test puts the directory with this file on pylint's PYTHONPATH. pylint keeps nearly all that it allocates, so
# the garbage collector would spend a third of the time in vain.
SITE_CUSTOMIZE = """\
import atexit
import gc

gc.set_threshold(200_000, 50, 100)
atexit.register(gc.freeze)
"""

# ansible-test fetches this script from a host of its own to put pip into the environments it makes, and takes the
# script from its cache where one is found. Our own pip does the same from PyPI. That pip runs once or twice, so
# compiling all its files would take longer than it saves.
GET_PIP = f"""\
import os
import subprocess
import sys

del os.environ["GET_PIP"]
arguments = [argument for argument in sys.argv[1:] if not argument.startswith("--no-")]
pip = [{sys.executable!r}, "-m", "pip", "--python", sys.executable]
sys.exit(subprocess.call([*pip, "install", "--no-compile", *arguments]))
"""


def copy_collection(core: str) -> Path:
    """Mirror the working tree into ``.build/sanity/<core>`` and return the collection's directory."""
    target = SANITY / core / "ansible_collections" / "kubeops" / "cluster"
    shutil.rmtree(target, ignore_errors=True)
    for path in paths.collection_files():
        (target / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(paths.ROOT / path, target / path)
    (SANITY / core / "sitecustomize.py").write_text(SITE_CUSTOMIZE)
    # A repository of its own: ansible-test would find the one around it, which ignores all of .build.
    subprocess.run(["git", "init", "--quiet"], cwd=target, check=True)
    subprocess.run(["git", "add", "--all"], cwd=target, check=True)
    return target


def pip_versions(venv: Path) -> set[str]:
    """Versions of pip that this ansible-test wants; they are part of the script's name in its cache."""
    sources = venv.glob("lib/python*/site-packages/ansible_test/_internal/python_requirements.py")
    return {version for path in sources for version in re.findall(r"\bpip='([\d.]+)'", path.read_text())}


def prepare_home(home: Path, venv: Path) -> None:
    """A home with the pip bootstrap scripts in ansible-test's cache and the caller's own pip configuration."""
    cache = home / ".ansible" / "test" / "cache"
    cache.mkdir(parents=True, exist_ok=True)
    for version in pip_versions(venv):
        (cache / f"get_pip_{version.replace('.', '_')}.py").write_text(GET_PIP)
    own = Path.home() / ".config" / "pip"
    link = home / ".config" / "pip"
    if own.is_dir() and not link.is_symlink():
        link.parent.mkdir(parents=True, exist_ok=True)
        link.symlink_to(own)


def environment(home: Path, venv: Path) -> dict[str, str]:
    """The caller's environment with that home, and on PATH every interpreter of this machine, then our linters."""
    path = os.pathsep.join([str(venv / "bin"), *paths.interpreter_directories(), str(paths.VENV_NEWEST / "bin")])
    outside = {name: value for name, value in os.environ.items() if not name.startswith("ANSIBLE_")}
    return {**outside, "HOME": str(home), "PATH": path}


def imported_files(file: Path, root: Path) -> Iterator[Path]:
    """The files that may be loaded by the unconditional imports of this one. All paths are relative to root."""
    for node in ast.parse((root / file).read_bytes()).body:
        if isinstance(node, ast.ImportFrom):
            parent = file.parents[node.level - 1] if node.level else Path()
            base = parent.joinpath(*(node.module or "").removeprefix(ABSOLUTE).split("."))
            yield from (base.with_suffix(".py"), *(base / f"{alias.name}.py" for alias in node.names))


def entry_files(files: list[Path], root: Path) -> list[str]:
    """The files that none of the others imports. Importing them imports all."""
    imported = {found for file in files for found in imported_files(file, root)}
    return [str(file) for file in files if file not in imported]


def runs(core: str, venv: Path, root: Path) -> list[list[str]]:
    """The arguments for each run of ansible-test.

    Its import test compiles a file with all that it imports, and unloads everything for the next file. So except in a
    full run, it gets only the entry files: those of nodes on the oldest Python that nodes may have, the others on ours.
    The oldest core leaves imports to its unit tests and to validate-modules, and most style to the newest core.
    """
    own = next(venv.glob("lib/python*")).name.removeprefix("python")
    if os.environ.get(FULL):
        return [["--python", own] if core == "oldest" else [NO_PYLINT]]
    if core == "oldest":
        return [["--python", own, NO_CHANGELOG, *(f"--skip-test={name}" for name in REPEATED_TESTS)]]
    oldest = next((version for version in NODE_PYTHONS if paths.find_python(version)), own)
    files = sorted(file.relative_to(root) for file in root.glob("plugins/**/[a-z]*.py"))
    node = [file for file in files if file.parts[1] in NODE_FOLDERS]
    controller = [file for file in files if file.parts[1] not in NODE_FOLDERS]
    return [
        [
            *(f"--target-python={version}" for version in dict.fromkeys((oldest, own))),
            NO_CHANGELOG,
            NO_PYLINT,
            "--skip-test=import",
        ],
        [f"--target-python={oldest}", "--test=import", *entry_files(node, root)],
        [f"--target-python={own}", "--test=import", *entry_files(controller, root)],
    ]


def powershell_modules() -> list[str]:
    """Arguments that leave them out where there is no PowerShell: ansible-test asks it for their options, and dies."""
    modules = () if shutil.which("pwsh") else sorted((paths.ROOT / "plugins" / "modules").glob("*.ps1"))
    return [word for module in modules for word in ("--exclude", f"plugins/modules/{module.name}")]


def main(core: str, *options: str) -> int:
    """The options are passed on to ansible-test."""
    venv = CORES[core]
    if not (venv / "bin" / "ansible-test").exists():
        print(f"no environment for the {core} ansible-core on this machine")
        return SKIPPED
    home = SANITY / core / "home"
    prepare_home(home, venv)
    target = copy_collection(core)
    command = [str(venv / "bin" / "ansible-test"), "sanity", "--color", "no", "--lint"]
    with (SANITY / f"{core}.log").open("w") as log:
        done = [
            subprocess.run(
                [*command, *options, *powershell_modules(), *arguments],
                cwd=target,
                env=environment(home, venv),
                check=False,
                text=True,
                stdout=subprocess.PIPE,
                stderr=log,
            )
            for arguments in runs(core, venv, target)
            if not ("--test=import" in arguments and "--skip-test=import" in options)
        ]
    code, output = next((one.returncode for one in done if one.returncode), 0), "".join(one.stdout for one in done)
    print(output if output.strip() or not code else (SANITY / f"{core}.log").read_text())
    return code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
