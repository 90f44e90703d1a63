# SPDX-License-Identifier: GPL-3.0-or-later
"""The example inventory/application on lab nodes, and its users."""
