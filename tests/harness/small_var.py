# SPDX-License-Identifier: GPL-2.0-or-later
"""Puts a node's /var on a small file system, which tests can fill without filling the host's disk."""

from harness.rig import run

# The file system reserves some space for each growing file, so smaller and smaller files fill the rest.
FILL = """sync -f /var
for size in 1048576 65536 4096 1024; do
  number=0
  while head -c $size /dev/zero >/var/filler.$size.$number 2>/dev/null; do number=$((number + 1)); done
done
sync -f /var"""


def give(rig, node, megabytes):
    """Creates the file system with the content of the node's disk/var. The node must be off."""
    run("mkfs.ext4", "-q", "-m", "0", "-d", rig.disk(node, "var"), rig.dir / node / "var.img", f"{megabytes}M")


def fill(rig, node):
    rig.at(node, "sh", "-c", FILL, check=False)


def free(rig, node):
    rig.at(node, "sh", "-c", "rm -f /var/filler.*", check=False)
