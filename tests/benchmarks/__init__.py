# SPDX-License-Identifier: GPL-3.0-or-later
"""Like the tests, the benchmarks use the package bundle if there is no other. Modules read its path on import."""

import os

from tools.lab_bundle import cache

if cache.needed() and cache.directory().is_dir():
    os.environ["KUBEOPS_BUNDLE"] = str(cache.directory())
