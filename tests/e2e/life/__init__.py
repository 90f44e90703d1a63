# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs any operation after any other on one cluster, disturbs some of them, and checks the cluster after each."""
