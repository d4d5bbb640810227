# SPDX-License-Identifier: GPL-2.0-or-later
"""Rounds of random faults that overlap, on real clusters: see tests/cluster/overlapping_faults."""
