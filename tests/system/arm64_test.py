#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Cross-compiles the packages for arm64, installs the debs with apt in a bare Debian 13 of that architecture, and runs
the programs under qemu-user. qemu-user has no seccomp, so crmd cannot run a cluster there. Needs root."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from harness.programs import SOURCES

DIST = SOURCES / "dist/arm64"
BINFMT = pathlib.Path("/proc/sys/fs/binfmt_misc")
CASES = SOURCES / "tests/conformance/cases"


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **options).stdout


class Arm64(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run([SOURCES / "run", "package", "--arch", "arm64"], check=True)
        if not (BINFMT / "qemu-aarch64").exists():
            run("mount", "-t", "binfmt_misc", "binfmt_misc", BINFMT)
        if not (BINFMT / "qemu-aarch64").exists():
            (BINFMT / "register").write_text(pathlib.Path("/usr/lib/binfmt.d/qemu-aarch64.conf").read_text().strip())
            cls.addClassCleanup((BINFMT / "qemu-aarch64").write_text, "-1")
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp")), "root")
        run("mmdebstrap", "--quiet", "--mode=root", "--variant=apt", "--architectures=arm64", "--skip=check/qemu",
            "--dpkgopt=force-unsafe-io", f"--customize-hook=copy-in {DIST} /root",
            '--customize-hook=chroot "$1" sh -c "apt-get install -y --no-install-recommends /root/arm64/*.deb"',
            "trixie", cls.root)

    def at(self, *command):
        inside = 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" "$@"'
        return run("unshare", "--mount", "--net", "sh", "-c", inside, self.root, *command)

    def test_the_packages_are_for_arm64(self):
        self.assertEqual(self.at("dpkg-query", "-W", "-f", "${Architecture} ${Status}", "systole"),
                         "arm64 install ok installed")
        self.assertEqual(len(list(DIST.glob("*.aarch64.rpm"))), 3)

    def test_every_dynamic_program_finds_its_symbols(self):
        checked = self.at("sh", "-c", "for program in /usr/sbin/systole* /usr/lib/systole/crmd /usr/lib/systole/"
                          "systole-*; do /lib/ld-linux-aarch64.so.1 --verify $program && ldd -r $program 2>&1; done; :")
        self.assertGreater(checked.count("libc.so.6 =>"), 10)
        self.assertNotRegex(checked, "not found|undefined symbol")

    def test_the_agents_describe_themselves(self):
        for agent in ("IPaddr", "mysql", "mysql-replication"):
            self.assertIn(f'name="{agent}"', self.at(f"/usr/lib/ocf/resource.d/systole/{agent}", "meta-data"))

    def test_the_scheduler_decides_as_on_this_machine(self):
        shutil.copytree(CASES, self.root / "root/cases")
        for case in sorted(CASES.glob("*.xml")):
            self.assertEqual(self.at("systole", "simulate", "--cib", f"/root/cases/{case.name}"),
                             run(SOURCES / "build/quick/sbin/systole", "simulate", "--cib", case), case.name)


if __name__ == "__main__":
    if not os.environ.get("UNSHARED"):  # so that no mount is left
        os.execvpe("unshare", ["unshare", "--mount", sys.executable, *sys.argv], os.environ | {"UNSHARED": "yes"})
    unittest.main(verbosity=2)
