# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests what guarantees.md guarantees for reads: clients append to lists and read them, and a checker judges their
history."""
