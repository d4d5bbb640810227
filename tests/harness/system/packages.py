# SPDX-License-Identifier: GPL-2.0-or-later
"""For tests of packages: makes the packages from a build, and a Debian to install them on."""
import contextlib
import fcntl
import hashlib
import os
import pathlib
import platform
import re
import shutil
import subprocess
import sys
import time
import urllib.error
import urllib.request

from harness.programs import SOURCES

RELEASES = ("bookworm", "trixie", "sid")  # the oldest first
# All clones share the trees. A tree never changes, because machines may run on it: other packages give another folder.
# The folder can be deleted while no test runs.
TREES = pathlib.Path("/var/tmp/systole-trees")
# A part of what Debian's installer puts on every machine. Whatever else Systole needs must come from its dependencies.
BASE = ("systemd", "systemd-sysv", "dbus", "ifupdown", "iproute2", "iputils-ping", "procps", "cron", "logrotate",
        "nftables", "less", "nano")
MARIADB = ("mariadb-server", "mariadb-backup")
INSTALL = "apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y"
QUICK_PACKAGES = {"DEB_BUILD_OPTIONS": "noautodbgsym", "DPKG_DEB_COMPRESSOR_TYPE": "none"}


@contextlib.contextmanager
def alone(folder):
    """Lets one test at a time make the folder. The others wait, and then find it made."""
    folder.parent.mkdir(parents=True, exist_ok=True)
    with open(folder.with_name(folder.name + ".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def fingerprint(build):
    """Returns a name that changes whenever a source file or a result of the build does."""
    sources = []
    for folder, folders, files in os.walk(SOURCES):
        folders[:] = [name for name in folders if name not in (".git", "__pycache__", "build", "dist")]
        sources += [os.lstat(os.path.join(folder, name)).st_mtime_ns for name in files]
    # The third column is when the result was made. Ninja also adds lines if it has nothing to do.
    results = [int(line.split()[2]) for line in (build / ".ninja_log").read_text().splitlines()[1:]]
    return f"{max(sources)}-{max(results)}"


def make_packages(kind, build):
    """Makes the packages (kind: deb or rpm) and returns their folder. To save time they are not compressed. The folder
    never changes afterwards, because other tests may be installing from it."""
    to = build / f"dist-{kind}" / fingerprint(build)
    with alone(build / "dist"):
        if not (to / "SHA256SUMS").exists():
            for old in to.parent.glob("*-*/"):
                if old.is_dir() and old.stat().st_mtime < time.time() - 6 * 3600:
                    shutil.rmtree(old)
            to.mkdir(parents=True, exist_ok=True)
            subprocess.run([SOURCES / "system/make_packages", kind, build, to], env=os.environ | QUICK_PACKAGES,
                           check=True, stdout=subprocess.DEVNULL)
    return to


def need_portable(build):
    """Skips the test unless the programs are built for all systems, which needs Debian 12."""
    if "SYSTOLE_IS_PORTABLE:INTERNAL=ON" not in (build / "CMakeCache.txt").read_text():
        print(f"{build} is not a portable build")
        sys.exit(77)


def host_release():
    """Returns the release of this machine, or the stable one if it has another system."""
    name = platform.freedesktop_os_release().get("VERSION_CODENAME")
    return name if name in RELEASES else RELEASES[-2]


def chosen_release():
    """Returns the release on which a test installs the packages: $SYSTOLE_RELEASE, or that of this machine. Skips the
    test for an older one, because the programs need the C library of the machine that built them."""
    release = os.environ.get("SYSTOLE_RELEASE") or host_release()
    if RELEASES.index(release) < RELEASES.index(host_release()):
        print(f"programs that are built on {host_release()} do not run on {release}")
        sys.exit(77)
    return release


def has_mirror():
    """Returns whether any server of this machine's apt answers, even if with an error."""
    listed = subprocess.run(["apt-get", "update", "--print-uris"], capture_output=True, text=True, check=True).stdout
    for server in dict.fromkeys(re.findall(r"^'(https?://[^/]+/)", listed, re.M)):
        try:
            urllib.request.urlopen(urllib.request.Request(server, method="HEAD"), timeout=30).close()
        except urllib.error.HTTPError:
            pass
        except OSError:
            continue
        return True
    return False


def bare_debian(release, more=()):
    """Returns a folder with that Debian: BASE and the packages in more. mmdebstrap installs it the first time. Skips
    the test if there is no mirror, because the machines need it, too."""
    if not has_mirror():
        print("none of the servers in apt's sources answers")
        sys.exit(77)
    inside = ",".join(sorted({*BASE, *more, *["mount"] * (release == "sid")}))  # earlier ones get it with systemd
    tree = TREES / f"{release}-{hashlib.sha256(inside.encode()).hexdigest()[:12]}"
    with alone(tree):
        if not tree.exists():
            unfinished = tree.with_suffix(".new")
            shutil.rmtree(unfinished, ignore_errors=True)
            # The list of sid's packages expires after a week, but an old copy will do for tests.
            options = ['--aptopt=Acquire::Check-Valid-Until "false"'] if release == "sid" else []
            # With its own mount namespace, a killed mmdebstrap leaves no mounts in the folder. The lists of packages
            # stay, so that `apt update` has little to do on each machine.
            done = subprocess.run(["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--fork",
                                   "--kill-child", "--mount-proc", "mmdebstrap", "--mode=root", "--variant=apt",
                                   "--skip=cleanup/apt/lists", f"--include={inside}", *options, release, unfinished],
                                  capture_output=True, text=True)
            if done.returncode != 0:
                sys.exit(f"mmdebstrap could not install {release}:\n{(done.stdout + done.stderr).strip()[-2000:]}")
            subprocess.run(["sync", "--file-system", unfinished], check=True)
            unfinished.rename(tree)
    return tree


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
