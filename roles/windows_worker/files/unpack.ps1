# SPDX-License-Identifier: GPL-3.0-or-later
# Installs the binaries of an archive. Last is installed last, so that it marks a complete installation.
param([string]$Archive, [string]$Directory, [string]$Last)

$extracted = Join-Path -Path $Ansible.Tmpdir -ChildPath 'binaries'
New-Item -ItemType Directory -Path $extracted | Out-Null
# A GNU tar on PATH would take the drive letter for a host name.
& "$env:SystemRoot\System32\tar.exe" --extract --file $Archive --directory $extracted
if ($LASTEXITCODE -ne 0) {
    throw "Cannot extract ${Archive}: tar.exe exited with code $LASTEXITCODE. Fix: check the mirror or bundle that provides it"
}
$files = @(Get-ChildItem -LiteralPath $extracted -File -Recurse | Sort-Object -Property { $_.Name -eq $Last })
if (-not ($files | Where-Object { $_.Name -eq $Last })) {
    throw "$Archive does not contain $Last. Fix: check the mirror or bundle that provides it"
}
foreach ($file in $files) {
    $target = Join-Path -Path $Directory -ChildPath $file.Name
    # A copy inherits the permissions of its new directory. A moved file would keep those of Ansible's temporary
    # directory, to which only the login user has access.
    Copy-Item -LiteralPath $file.FullName -Destination "$target.new" -Force
    # A running binary cannot be overwritten or deleted, but it can be renamed.
    if (Test-Path -LiteralPath $target) {
        Move-Item -LiteralPath $target -Destination "$target.$([guid]::NewGuid()).old"
    }
    Move-Item -LiteralPath "$target.new" -Destination $target
}
# Those that are still running are deleted by a later installation.
foreach ($file in @(Get-ChildItem -LiteralPath $Directory -File | Where-Object { $_.Name -like '*.exe.*-*-*-*-*.old' })) {
    Remove-Item -LiteralPath $file.FullName -ErrorAction SilentlyContinue
}
Remove-Item -LiteralPath $Archive
