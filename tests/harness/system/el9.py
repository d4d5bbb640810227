# SPDX-License-Identifier: GPL-2.0-or-later
"""What can be had of Enterprise Linux 9 without its repositories: its C library, which conda-forge repacks, and the
oldest builds of the other libraries that conda-forge has. Like those of Enterprise Linux, and unlike Debian's, its
libcurl has no symbol versions. The few libraries that conda-forge lacks are Debian 12's."""
import pathlib
import shutil
import subprocess
import sys

from harness.system.packages import TREES, alone

FROM_CONDA = ("sysroot_linux-64=2.34", "openssl=3.0", "libcurl=7.83", "libsystemd0=249")
FROM_DEBIAN = ("libmariadb.so.3", "libpam.so.0", "libaudit.so.1", "libcap-ng.so.0", "libqb.so.100")
# The packages of Enterprise Linux 9, with their libraries. Only these can satisfy a dependency.
LIBRARIES = {
    "glibc": ("libc.so.6", "libm.so.6", "ld-linux-x86-64.so.2"), "libgcc": ("libgcc_s.so.1",),
    "openssl-libs": ("libssl.so.3", "libcrypto.so.3"), "libcurl": ("libcurl.so.4",), "zlib": ("libz.so.1",),
    "xz-libs": ("liblzma.so.5",), "systemd-libs": ("libsystemd.so.0",), "pam": ("libpam.so.0",),
    "mariadb-connector-c": ("libmariadb.so.3",), "libqb": ("libqb.so.100",),
}
OTHERS = {
    "glibc": ("rtld(GNU_HASH)",), "bash": ("/bin/sh",), "shadow-utils": ("/usr/sbin/useradd", "/usr/sbin/groupadd"),
    "systemd": (), "tar": (), "pacemaker": (), "corosync": (), "booth": (),
}
REQUIRES = {"booth": "Requires: pacemaker >= 3.0.0, corosync >= 3.0\n"}


def run(*command, **options):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True, **options).stdout


def libraries():
    """Returns a folder with all libraries. Skips the test without micromamba."""
    folder = TREES / "el9-libraries"
    with alone(folder):
        if folder.exists():
            return folder
        if not shutil.which("micromamba"):
            print("micromamba is not installed; it fetches the C library of Enterprise Linux 9")
            sys.exit(77)
        new = folder.with_suffix(".new")
        shutil.rmtree(new, ignore_errors=True)
        run("micromamba", "create", "--quiet", "--yes", "--prefix", new, "--channel", "conda-forge", *FROM_CONDA)
        for path in (*new.glob("x86_64-conda-linux-gnu/sysroot/lib64/*.so.*"),
                     *(pathlib.Path("/usr/lib/x86_64-linux-gnu", name) for name in FROM_DEBIAN)):
            shutil.copy(path, new / "lib")
        (new / "lib").rename(folder)
        shutil.rmtree(new)
    return folder


def make_repository(folder):
    """Makes a repository for dnf. Its packages have no files, but provide what rpm finds in the libraries."""
    spec = "Name: el9\nVersion: 9\nRelease: 1\nSummary: -\nLicense: -\n%description\n"
    found = libraries()
    for name in LIBRARIES | OTHERS:
        paths = [str((found / each).resolve()) for each in LIBRARIES.get(name, ())]
        provides = [*run("/usr/lib/rpm/elfdeps", "--provides", *paths, input="").split(), *OTHERS.get(name, ())]
        spec += f"%package -n {name}\nSummary: -\n{REQUIRES.get(name, '')}"
        spec += "".join(f"Provides: {each}\n" for each in provides)
        spec += f"%description -n {name}\n%files -n {name}\n"
    (folder / "el9.spec").write_text(spec)
    run("rpmbuild", "--quiet", "-bb", "--define", f"_topdir {folder}", folder / "el9.spec")
    run("createrepo_c", "--quiet", folder)
