# SPDX-License-Identifier: GPL-2.0-or-later
"""What applications with real drivers notice when the primary moves or fails: `./run bench clients` and its tests."""
