# SPDX-License-Identifier: GPL-2.0-or-later
"""For tests of packages: makes the packages from a build, and a Debian 12 to install them on."""
import contextlib
import fcntl
import os
import re
import shutil
import subprocess
import sys

from harness.programs import SOURCES

BARE_DEBIAN = SOURCES / "build/package/debian"
INSIDE = ("systemd", "systemd-sysv", "dbus", "iproute2", "procps", "iputils-ping", "man-db", "mariadb-server",
          "mariadb-backup", "libfmt9", "libsodium23", "libre2-9", "libxml2", "libmariadb3", "libssl3",
          "libbz2-1.0", "libsystemd0", "libqb100", "curl", "libprometheus-cpp-core1.0", "libncursesw6")


@contextlib.contextmanager
def alone(folder):
    """Lets one test at a time make the folder. The others wait, and then find it made."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.with_name(folder.name + ".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def is_made(to, build):
    """Returns whether the packages are newer than the build and all sources."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=SOURCES,
                            capture_output=True, text=True)
    sums = to / "SHA256SUMS"
    if listed.returncode != 0 or not sums.exists():
        return False
    into = [build / ".ninja_log", *(SOURCES / name for name in listed.stdout.split("\0") if name)]
    return all(path.lstat().st_mtime < sums.stat().st_mtime for path in into if os.path.lexists(path))


def make_packages(kind, build):
    """Makes the packages (kind: deb or rpm) and returns their folder. To save time they are not compressed."""
    to = build / f"dist-{kind}"
    with alone(build / "dist"):
        if not is_made(to, build):
            env = os.environ | {"DEB_BUILD_OPTIONS": "noautodbgsym", "DPKG_DEB_COMPRESSOR_TYPE": "none"}
            subprocess.run([SOURCES / "system/make_packages", kind, build, to], env=env, check=True,
                           stdout=subprocess.DEVNULL)
    return to


def bare_debian(folder, more=(), before_replacing=lambda: None):
    """Installs Debian 12 into the folder and returns it. more: additional packages. before_replacing is called if the
    folder has a complete Debian with other packages."""
    ready, inside = folder.with_name(folder.name + ".made-of"), (*INSIDE, *more)
    with alone(folder):
        if folder.exists() and ready.exists():
            if ready.read_text() == " ".join(inside):
                return folder
            before_replacing()
        ready.unlink(missing_ok=True)
        install_debian(folder, inside)
        ready.write_text(" ".join(inside))
    return folder


def install_debian(folder, inside):
    shutil.rmtree(folder, ignore_errors=True)
    done = subprocess.run(["mmdebstrap", "--mode=root", "--variant=apt", f"--include={','.join(inside)}", "bookworm",
                           folder], capture_output=True, text=True)
    if done.returncode != 0:
        print(f"no Debian for the test could be installed: {(done.stdout + done.stderr).strip()[-500:]}")
        sys.exit(77)


def newer(package, folder):
    """Writes a copy of the package with a higher version into the folder."""
    tree = folder / "tree"
    subprocess.run(["dpkg-deb", "--raw-extract", package, tree], check=True)
    control = tree / "DEBIAN/control"
    text = re.sub(r"^Version: (.*)$", r"Version: \1+newer", control.read_text(), flags=re.M)
    control.write_text(re.sub(r"\(= ([^)]+)\)", r"(= \1+newer)", text))
    subprocess.run(["dpkg-deb", "--build", "--root-owner-group", "-Znone", tree, folder / package.name], check=True,
                   stdout=subprocess.DEVNULL)
    shutil.rmtree(tree)
