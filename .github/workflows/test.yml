# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Test

"on":
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  make:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          # The lab needs root. The runner's conda assembles the package bundle.
          - name: tests
            command: sudo env "PATH=$PATH:$CONDA/bin" make test
            output: .build/reports
          - name: linters
            command: make lint
            output: .build/lint
          - name: site
            command: make docs
            output: .build/site
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: |
            3.10
            3.15
      - run: ${{ matrix.command }}
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: ${{ matrix.name }}
          path: ${{ matrix.output }}
          include-hidden-files: true
