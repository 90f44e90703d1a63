# SPDX-License-Identifier: GPL-3.0-or-later
---
name: Long tests

"on":
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  long:
    name: share ${{ matrix.share }}
    runs-on: ubuntu-24.04
    # GitHub ends a job after six hours, so the parts are shared between jobs.
    timeout-minutes: 355
    strategy:
      fail-fast: false
      matrix:
        share: [1, 2, 3, 4, 5, 6, 7, 8]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: |
            3.10
            3.15
      # The lab needs root, and git refuses root in another user's checkout.
      - run: sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: sudo env "PATH=$PATH:$CONDA/bin" make long ARGS="--share ${{ matrix.share }}/${{ strategy.job-total }}"
      - uses: actions/upload-artifact@v6
        if: ${{ !cancelled() }}
        with:
          name: long-${{ matrix.share }}
          path: |
            .build/long-tests.json
            .build/reports
          include-hidden-files: true
