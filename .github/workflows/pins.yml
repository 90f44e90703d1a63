# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Pinned versions

"on":
  schedule:
    - cron: "43 5 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  pins:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: |
            3.10
            3.15
      - run: make venv
      - run: .build/venv/bin/python -m tools.release_data --check
