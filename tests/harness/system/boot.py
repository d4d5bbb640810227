#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""boot.py - a machine with a real systemd as PID 1, made of namespaces, for tests that need units, D-Bus and packages.

usage: boot.py [--share FOLDER[:THERE]]… [--quiet] [-- COMMAND…]
  boots, runs COMMAND in it (default: a shell), switches it off and exits with COMMAND's exit code

or, in a test:  with boot.System() as system: print(system.run("systemctl", "status").stdout)

The machine sees the host's files and can change them all: its changes are kept in memory and lost when it is switched
off. It has its own processes, network (only lo), host name, /run, /tmp and cgroups. Services that are enabled on the
host do not start in it; with a root file system of its own, the services that are enabled there do. The source tree of
this file is shared read-only, at the same path; other folders are shared by --share and writable. Needs root, overlayfs
and cgroup2. When this process ends, even if it is killed, the machine ends, too.

apt works in the machine, because its downloader, and nothing else, runs in the host's network."""
import argparse
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import typing

SOURCES = pathlib.Path(__file__).resolve().parents[3]
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
BOOT_SECONDS = 60
# No namespace has a wall clock of its own. Even `timedatectl set-timezone` in a machine would step that of the host.
WITHOUT_CLOCK = ["setpriv", "--bounding-set", "-sys_time", "--inh-caps", "-sys_time"]

# Runs as PID 1 of the new namespaces, and becomes systemd. $1: an empty folder or a mounted disk, $2: the root file
# system that the machine sees, $3: its name, $4: its cable (class Cable) or nothing, $5: a process in the host's
# network; then SOURCE THERE OPTIONS for each share.
# https://systemd.io/CONTAINER_INTERFACE describes what systemd expects.
INSIDE = r"""
set -e
disk=$1 root=$1/root lower=$2 host=$3 cable=$4 outside=$5; shift 5
mount --make-rprivate /
if [ -n "$cable" ]; then
  read -r switch mac state <<<"$cable"
  ip link add eth0 address "$mac" type veth peer name "$host" netns "/proc/$switch/ns/net"
  nsenter --net="/proc/$switch/ns/net" ip link set "$host" master br0 "$state"
fi
mountpoint -q "$disk" || mount -t tmpfs -o mode=755,size=75% disk "$disk"
mkdir -p "$disk/upper" "$disk/work" "$root"
# redirect_dir: a folder of the tree can be renamed, as on any disk.
mount -t overlay -o "lowerdir=$lower,upperdir=$disk/upper,workdir=$disk/work,redirect_dir=on" overlay "$root"
mount -t proc proc "$root/proc"
mount --bind "$root/proc/sys" "$root/proc/sys"; mount -o remount,bind,ro "$root/proc/sys"
mount --bind "$root/proc/sys/net" "$root/proc/sys/net" 2>/dev/null && mount -o remount,bind,rw "$root/proc/sys/net" || :
mount -t sysfs -o ro sysfs "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs -o mode=755 run "$root/run"
# Each boot gets an ID of its own; with the host's, `journalctl --boot` would show all boots as one.
cat /proc/sys/kernel/random/uuid >"$root/run/boot_id"
mount --bind "$root/run/boot_id" "$root/proc/sys/kernel/random/boot_id"; rm "$root/run/boot_id"
mount -t tmpfs -o mode=1777 tmp "$root/tmp"
while [ $# -gt 0 ]; do
  mkdir -p "$root$2"; mount --rbind "$1" "$root$2"; mount -o "remount,bind,$3" "$root$2"
  shift 3
done
mount -t tmpfs -o mode=755 dev "$root/dev"
for node in null:1:3 zero:1:5 full:1:7 random:1:8 urandom:1:9 tty:5:0; do
  IFS=: read -r name major minor <<<"$node"
  mknod -m 666 "$root/dev/$name" c "$major" "$minor"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 devpts "$root/dev/pts"
mount -t tmpfs -o mode=1777 shm "$root/dev/shm"
ln -s pts/ptmx "$root/dev/ptmx"; ln -s /proc/self/fd "$root/dev/fd"
for fd in 0:stdin 1:stdout 2:stderr; do ln -s "/proc/self/fd/${fd%:*}" "$root/dev/${fd#*:}"; done
etc=$root/etc
rm -f "$etc/fstab"
if [ "$lower" = / ]; then rm -rf "$etc"/systemd/system/*.wants "$etc"/systemd/system/*.requires "$etc"/rc?.d/S*; fi
if [ ! -e "$disk/upper/etc/hostname" ]; then # a disk that was prepared or booted before keeps its own files
  echo "$host" >"$etc/hostname"
  printf '127.0.0.1 localhost %s\n::1 localhost\n' "$host" >"$etc/hosts"
fi
mirror=$root/run/mirror
mkdir "$mirror"; touch "$mirror/net"; mount --bind "/proc/$outside/ns/net" "$mirror/net"
cat /etc/resolv.conf >"$mirror/resolv.conf" || :
install -m 755 /dev/stdin "$mirror/http" <<'END'
#!/bin/sh
exec nsenter --net=/run/mirror/net unshare --mount sh -c \
  'mount --bind /run/mirror/resolv.conf /etc/resolv.conf && exec /usr/lib/apt/methods/http'
END
if [ -d "$etc/apt/apt.conf.d" ]; then
  { echo 'Dir::Bin::Methods::http "/run/mirror/http"; Acquire::Languages "none";'
    apt-config dump Acquire::http Acquire::Check-Valid-Until Acquire::Check-Date; } >"$etc/apt/apt.conf.d/00mirror"
fi
for unit in getty.target console-getty.service sys-kernel-{debug,tracing}.mount systemd-firstboot.service \
            systemd-{sysctl,binfmt,udevd,modules-load,networkd-wait-online}.service; do
  ln -sfn /dev/null "$etc/systemd/system/$unit"
done
cd "$root"
mkdir -p mnt/before
pivot_root . mnt/before
cd /
umount -l /mnt/before
exec env -i container=lxc "PATH=$PATH" LANG=C.UTF-8 /lib/systemd/systemd --system </dev/null
"""


class BootError(Exception):
    pass


def cgroup_root():
    """Returns where cgroup2 is mounted: /sys/fs/cgroup, or another folder if version 1 is also in use."""
    for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines():
        fields, rest = line.split(" - ")
        if rest.startswith("cgroup2 "):
            return pathlib.Path(fields.split()[4])
    raise BootError("no cgroup2 file system is mounted here")


def remove_cgroup(folder):
    """Removes the empty cgroups in folder. The kernel refuses to remove one that has processes."""
    for path, _, _ in os.walk(folder, topdown=False):
        try:
            os.rmdir(path)
        except OSError:
            pass


class Cable(typing.NamedTuple):
    """Connects the machine's eth0 to the bridge br0 of another network namespace; the port has the machine's name."""
    switch: int  # PID of a process in that namespace
    mac: str
    state: str = "up"  # "down": the port is switched off


class System:
    """shares: {folder of the host: folder in the machine}, writable; tree: the root file system that it sees."""

    def __init__(self, shares=None, say=lambda text: None, tree="/", name="booted"):
        self.tree, self.name = str(tree), name
        self.shares = {str(SOURCES): (str(SOURCES), "ro")}
        self.shares |= {str(here): (str(there), "rw") for here, there in (shares or {}).items()}
        self.say = say
        self.folder = pathlib.Path(f"/var/tmp/systole-boot-{os.getpid()}-{id(self):x}")
        self.cgroup = cgroup_root() / self.folder.name
        self.cable = None
        self.holder = self.pid = None

    def __enter__(self):
        try:
            self.boot()
        except BaseException:
            self.end()
            raise
        return self

    def __exit__(self, *_):
        self.end()

    # -- power ------------------------------------------------------------------------------------------------------
    def boot(self):
        for left in self.cgroup.parent.glob("systole-boot-*"):  # left by a killed process
            if not pathlib.Path("/proc", left.name.split("-")[2]).exists():
                remove_cgroup(left)
        for left in self.folder.parent.glob("systole-boot-*"):
            if not pathlib.Path("/proc", left.name.split("-")[2]).exists():
                left.rmdir()  # empty, because the disk was mounted only in the machine's namespace
        self.folder.mkdir()
        self.switch_on()
        begun = time.monotonic()
        while not self.is_up():
            if self.holder.poll() is not None:
                raise BootError(f"the machine ended while it booted: {self.words()}")
            if time.monotonic() > begun + BOOT_SECONDS:
                raise BootError(f"not up after {BOOT_SECONDS} s: {self.words()}\n{self.journal()[-3000:]}")
            time.sleep(0.05)
        self.say(f"the machine is up after {time.monotonic() - begun:.1f} s")

    def switch_on(self):
        """Starts the machine and returns without waiting until it is up."""
        self.cgroup.mkdir()
        shares = [word for here, (there, how) in self.shares.items() for word in (here, there, how)]
        enter = f'echo $$ >"{self.cgroup}/cgroup.procs"; exec "$@"'
        self.log = tempfile.TemporaryFile("w+")
        self.holder = subprocess.Popen(
            [*WITHOUT_CLOCK, "--pdeathsig", "KILL", "bash", "-c", enter, "boot",
             "unshare", "--pid", "--fork", "--kill-child", "--mount", "--uts", "--ipc", "--net", "--cgroup",
             "bash", "-c", INSIDE, "boot", str(self.folder), self.tree, self.name,
             " ".join(map(str, self.cable or ())), str(os.getpid()), *shares],
            stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, env={"PATH": PATH})

    def find_pid(self):
        """Returns the PID of the machine's systemd on the host, or None if systemd does not run yet."""
        if not self.pid:
            children = pathlib.Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text().split()
            if children and pathlib.Path(f"/proc/{children[0]}/comm").read_text().strip() == "systemd":
                self.pid = int(children[0])
        return self.pid

    def is_up(self):
        """Returns whether systemd runs and has reached multi-user.target."""
        return self.find_pid() and \
            self.run("systemctl", "is-active", "multi-user.target", check=False).stdout.strip() == "active"

    def end(self):
        """Ends the machine as in a power failure: all its processes are killed, and its mounts disappear."""
        if self.holder:
            (self.cgroup / "cgroup.kill").write_text("1")
            self.holder.wait()
            self.log.close()
            self.holder = None
        begun = time.monotonic()
        while self.cgroup.exists() and time.monotonic() < begun + 5:  # killed processes take some ms to disappear
            remove_cgroup(self.cgroup)
            time.sleep(0.01)
        if self.folder.exists():
            self.folder.rmdir()

    # -- commands ---------------------------------------------------------------------------------------------------
    def command(self, *command):
        """Returns a command for subprocess that runs the given one in the machine, in a separate cgroup."""
        aside = self.cgroup / "by-hand"
        enter = f'[ -d "{aside}" ] || mkdir "{aside}"; echo $$ >"{aside}/cgroup.procs" && exec "$@"'
        # The shell forks into the machine instead of nsenter: at shutdown, systemd stops all processes for a moment.
        # nsenter would then stop itself permanently, and the shutdown would wait 90 s for it.
        # The shell must run a program ("env"), because a builtin, such as kill, would act on the host's processes.
        return [*WITHOUT_CLOCK, "bash", "-c", enter, "enter",
                "nsenter", "--target", str(self.pid), "--mount", "--uts", "--ipc",
                "--net", "--pid", "--no-fork", "--cgroup", "sh", "-c", '"$@"; exit $?', "sh", "env", "-C", "/", "-i",
                f"PATH={PATH}", "LANG=C.UTF-8", "HOME=/root", f"TERM={os.environ.get('TERM', 'dumb')}",
                *map(str, command)]

    def run(self, *command, data=None, check=True, timeout=60):
        done = subprocess.run(self.command(*command), input=data, text=True, capture_output=True, timeout=timeout)
        if check and done.returncode != 0:
            words = (done.stderr + done.stdout).strip()
            raise BootError(f"'{' '.join(map(str, command))}' exited with {done.returncode}: {words}")
        return done

    def write(self, path, text, mode="644"):
        """Writes a file in the machine, such as a unit."""
        self.run("install", "-D", "-m", mode, "/dev/stdin", path, data=text)

    def journal(self, *options):
        return self.run("journalctl", "--no-pager", "-o", "short-precise", *options, check=False).stdout

    def words(self):
        self.log.seek(0)
        return self.log.read().strip() or "no output"


def main():
    parser = argparse.ArgumentParser(usage=__doc__.split("\n\n")[1].removeprefix("usage: "))
    parser.add_argument("--share", action="append", default=[])
    parser.add_argument("--quiet", action="store_true")
    parser.add_argument("command", nargs="*")
    options = parser.parse_args()
    shares = {(parts := share.partition(":"))[0]: parts[2] or parts[0] for share in options.share}
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(128 + signal.SIGTERM))
    say = (lambda text: None) if options.quiet else (lambda text: print(f"boot: {text}", file=sys.stderr))
    try:
        with System(shares, say) as system:
            return subprocess.call(system.command(*(options.command or ["bash"])))
    except BootError as error:
        print(f"boot: {error}", file=sys.stderr)
        return 125


if __name__ == "__main__":
    sys.exit(main())
