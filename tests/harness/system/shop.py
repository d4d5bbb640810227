# SPDX-License-Identifier: GPL-2.0-or-later
"""shop - a small shop's machines on this one: each boots Debian with systemd and has its own disk.

usage: shop [--folder F] COMMAND      (F: the folder with the disks, default /srv/shop)
  up --packages DIR [--machines db1,db2,mon,web] [--release bookworm|trixie|sid]
                            create and boot the machines; they see DIR as /packages and can install from it;
                            the default release is that of this machine
  status                    show which machines are on, and their addresses
  on MACHINE [COMMAND…]     run COMMAND there, or a shell; a single quoted argument may be a whole shell script
  plug MACHINE… out|in      pull the power plug, or put it back; data that was not synced to the disk is lost
  disk MACHINE new          replace the machine by a new one with the same name; it is off afterwards
  cut MACHINE [OTHER]       pull its network cable, or drop all packets between two machines; `join` reverts it
  freeze MACHINE            stop all its processes; its kernel still answers pings; `thaw` reverts it
  write [MACHINE]           let `web` insert rows, one at a time, at 10.20.0.100 (--address) until `write --stop`;
                            the table and its account are first created on MACHINE, which must be the primary
  ledger [MACHINE…]         compare every acknowledged write with the table, read at the address or on each MACHINE
  down                      stop everything and delete the disks, also after `up` was killed

The machines have the addresses 10.20.0.11, .12 and so on. The router 10.20.0.1 has no way out, but `apt update` and
`apt install` work. MariaDB (in sid: MySQL) runs on machines whose name begins with `db`, as after its installation.
`web` has clients and tools; all others are bare. `reboot` and `poweroff` work inside.
Needs root, overlayfs and cgroup2."""
import argparse
import concurrent.futures
import fcntl
import json
import os
import pathlib
import secrets
import shutil
import signal
import struct
import subprocess
import sys
import time
import urllib.parse

from harness.programs import SOURCES
from harness.system import boot, shop_ledger
from harness.system.packages import MARIADB, RELEASES, bare_debian, chosen_release, host_release
from harness.waiting import Failure, wait_until

CLIENT = ("python3-pymysql", "python3-cryptography", "mariadb-client", "curl", "tcpdump")
ROUTER, ADDRESS = "10.20.0.1", "10.20.0.100"
ROUTER_MAC = "02:00:0a:14:00:01"  # otherwise it changes whenever a machine is plugged in, and neighbours do not know
DISK_BYTES = 3 << 30
BOOT_SECONDS = 300  # generous: the host may be busy
EXT4_IOC_SHUTDOWN, WITHOUT_FLUSH = 0x8004587D, 2
INTERFACES = """auto lo
iface lo inet loopback

auto eth0
iface eth0 inet static
    address {}/24
    gateway {}
"""


class ShopError(Exception):
    pass


def run(*command, data=None, check=True):
    done = subprocess.run([str(word) for word in command], input=data, text=True, capture_output=True)
    if check and done.returncode != 0:
        raise ShopError(f"'{' '.join(map(str, command))}' failed: {(done.stderr or done.stdout).strip()}")
    return done


def members(cgroup):
    """PIDs of the processes in this cgroup, without its children."""
    try:
        return [int(pid) for pid in (cgroup / "cgroup.procs").read_text().split()]
    except OSError:
        return []


def end_all(cgroup):
    """Kills every process in the cgroup and below it, also frozen ones, and removes the cgroup."""
    if not cgroup.exists():
        return
    (cgroup / "cgroup.kill").write_text("1")

    def removed():
        boot.remove_cgroup(cgroup)
        return not cgroup.exists()
    wait_until(removed, 60, f"the end of killed processes in {cgroup}")


def start_in(cgroup, *command, log=subprocess.DEVNULL):
    """Starts a process in a new cgroup, by which later commands find it. The process outlives its caller."""
    if not members(cgroup):
        boot.remove_cgroup(cgroup)
    cgroup.mkdir(parents=True)
    enter = f'echo $$ >"{cgroup}/cgroup.procs"; exec setsid --fork "$@"'
    subprocess.run(["bash", "-c", enter, "enter", *map(str, command)], check=True, cwd="/",
                   env={"PATH": boot.PATH, "PYTHONDONTWRITEBYTECODE": "1"},
                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)


class Machine(boot.System):
    """A machine that outlives the command that started it. A holder process in the background mounts its disk and is
    the parent of its systemd."""

    def __init__(self, shop, name):
        super().__init__(tree=shop.trees[name], name=name)
        self.shop, self.home = shop, shop.folder / name
        self.folder, self.image = self.home / "disk", self.home / "disk.img"
        self.cgroup, self.holders = shop.cgroup / name, shop.cgroup / f"{name}.holder"
        self.address = shop.addresses[name]
        self.client = "mysql" if pathlib.Path(self.tree, "etc/mysql/mysql.cnf").exists() else "mariadb"
        self.shares = {str(shop.packages): ("/packages", "ro")}
        if shop.shared:
            self.shares[shop.shared] = (shop.shared, "ro")
        if name == "web":
            self.shares[str(shop.client)] = ("/shop", "rw")

    # -- disk ------------------------------------------------------------------------------------------------------
    def make_disk(self):
        """Creates a disk with the few files that an installer writes; all others come from the shared tree."""
        if self.is_on():
            self.pull_plug()
        shutil.rmtree(self.home, ignore_errors=True)
        self.folder.mkdir(parents=True)
        etc = self.home / "new/upper/etc"
        names = "".join(f"{address} {name}\n" for name, address in self.shop.addresses.items())
        for path, text in {"hostname": f"{self.name}\n", "hosts": f"127.0.0.1 localhost\n::1 localhost\n{names}",
                           "machine-id": f"{secrets.token_hex(16)}\n", "resolv.conf": "",
                           "network/interfaces": INTERFACES.format(self.address, ROUTER)}.items():
            (etc / path).parent.mkdir(parents=True, exist_ok=True)
            (etc / path).write_text(text)
        (self.home / "mac").write_text(":".join(["02", *(f"{byte:02x}" for byte in secrets.token_bytes(5))]))
        with open(self.image, "wb") as image:
            image.truncate(DISK_BYTES)
        run("mkfs.ext4", "-q", "-d", self.home / "new", self.image)
        shutil.rmtree(self.home / "new")

    def wait_for_detached_disk(self):
        wait_until(lambda: not run("losetup", "--associated", self.image).stdout, 60, f"{self.image} to be unused")

    def stop_disk(self, holder):
        """Stops all writes to the disk at once. Data that is only in memory is lost, as in a power failure."""
        try:
            disk = os.open(f"/proc/{holder}/root{self.folder}", os.O_RDONLY | os.O_DIRECTORY)
        except OSError:
            return  # the machine has just been switched off
        try:
            number = os.fstat(disk).st_dev
            backing = pathlib.Path(f"/sys/dev/block/{os.major(number)}:{os.minor(number)}/loop/backing_file")
            # If the disk is not mounted yet, this is the host's own disk, which must not be stopped.
            if backing.exists() and backing.read_text().rstrip("\n") == str(self.image):
                fcntl.ioctl(disk, EXT4_IOC_SHUTDOWN, struct.pack("I", WITHOUT_FLUSH))
        finally:
            os.close(disk)

    # -- power -----------------------------------------------------------------------------------------------------
    def is_on(self):
        return bool(members(self.holders))

    def plug_in(self):
        """Starts the machine; wait_until_up waits for it."""
        if self.is_on():
            raise ShopError(f"{self.name} is on already")
        with open(self.home / "console", "w") as console:
            start_in(self.holders, "unshare", "--mount", "--propagation", "private", "/usr/bin/python3",
                     SOURCES / "tests/system/shop", "--folder", self.shop.folder, "hold", self.name, log=console)

    def hold(self):
        """The holder's work: mounts the disk and runs the machine until it is switched off. Restarts it on `reboot`."""
        self.wait_for_detached_disk()
        run("mount", "-o", "loop", self.image, self.folder)
        ended = -signal.SIGHUP  # the kernel's way to report a reboot of a PID namespace
        while ended == -signal.SIGHUP:
            self.unplug_port()
            end_all(self.cgroup)
            state = "down" if (self.home / "cut").exists() else "up"
            self.cable = boot.Cable(self.shop.switch(), (self.home / "mac").read_text(), state)
            self.switch_on()
            ended = self.holder.wait()
            print(f"ended with {ended}: {self.words()}", flush=True)
        self.unplug_port()
        end_all(self.cgroup)

    def unplug_port(self):
        self.shop.on_switch("ip", "link", "delete", self.name, check=False)

    def pull_plug(self):
        holder = members(self.holders)
        if not holder:
            raise ShopError(f"{self.name} is off already")
        self.unplug_port()  # first, because the kernel would close the connections of killed processes
        if self.cgroup.exists():
            (self.cgroup / "cgroup.kill").write_text("1")
        self.stop_disk(holder[0])
        end_all(self.holders)
        end_all(self.cgroup)
        self.wait_for_detached_disk()

    def find_pid(self):
        """The PID is read each time, because it changes with each boot."""
        self.pid = next(iter(members(self.cgroup / "init.scope")), None)
        return self.pid

    def wait_until_up(self):
        console = self.home / "console"
        wait_until(lambda: not self.is_on() or self.is_up(), BOOT_SECONDS, f"{self.name} to boot",
                   state=console.read_text)
        if not self.is_on():
            raise ShopError(f"{self.name} switched itself off while it booted: {console.read_text()}")

    # -- commands ---------------------------------------------------------------------------------------------------
    def is_frozen(self):
        return self.cgroup.exists() and (self.cgroup / "cgroup.freeze").read_text().strip() == "1"

    def freeze(self, how):
        if not self.is_on():
            raise ShopError(f"{self.name} is off")
        (self.cgroup / "cgroup.freeze").write_text("1" if how else "0")

    def command(self, *command):
        if not self.find_pid():
            raise ShopError(f"{self.name} is {'still booting' if self.is_on() else 'off'}")
        if self.is_frozen():
            raise ShopError(f"{self.name} is frozen: shop thaw {self.name}")
        return super().command("env", "-C", "/root", *command)


class Shop:
    def __init__(self, folder):
        self.folder = pathlib.Path(folder).resolve()
        self.plan, self.client = self.folder / "shop.json", self.folder / "client"
        self.cgroup = boot.cgroup_root() / f"systole-shop-{urllib.parse.quote(str(self.folder)[1:], safe='')}"
        self.machines = {}
        if self.plan.exists():
            self.load()

    def load(self):
        plan = json.loads(self.plan.read_text())
        self.trees, self.packages, self.shared = plan["trees"], plan["packages"], plan.get("shared")
        self.addresses = {name: f"10.20.0.{number}" for number, name in enumerate(self.trees, 11)}
        self.machines = {name: Machine(self, name) for name in self.addresses}

    def machine(self, name):
        if not self.machines:
            raise ShopError(f"there is no shop in {self.folder}: shop up --packages DIR")
        if name not in self.machines:
            raise ShopError(f"there is no machine '{name}', but {', '.join(self.machines)}")
        return self.machines[name]

    # -- up and down -----------------------------------------------------------------------------------------------
    def up(self, names, packages, release=None, more=(), shared=None):
        """more: Debian packages that the database machines have besides MariaDB. shared: a folder with another server,
        which all machines see; none has MariaDB then."""
        if self.plan.exists() or self.cgroup.exists():
            raise ShopError(f"there is a shop in {self.folder} already: shop down")
        release = release or chosen_release()
        server = ("mysql-server",) if release == "sid" else MARIADB
        trees = {name: str(bare_debian(host_release(), CLIENT) if name == "web" else
                           bare_debian(release, (*server, *more) if name.startswith("db") and not shared else ()))
                 for name in names}
        self.client.mkdir(parents=True)
        (self.client / "ledger").touch()
        self.plan.write_text(json.dumps({"trees": trees, "packages": str(pathlib.Path(packages).resolve()),
                                         "shared": shared and str(shared)}))
        self.load()
        try:
            self.make_switch()
            for machine in self.machines.values():
                machine.make_disk()
            self.plug_in(names)
        except BaseException:
            self.down()
            raise

    def plug_in(self, names):
        """Starts the machines together, as when the power returns."""
        for name in names:
            self.machine(name).plug_in()
        for name in names:
            self.machine(name).wait_until_up()

    def pull_plugs(self, names):
        """Switches the machines off together, as when a fuse blows."""
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            list(pool.map(lambda name: self.machine(name).pull_plug(), names))

    def down(self):
        end_all(self.cgroup)
        for machine in self.machines.values():
            if machine.image.exists():
                machine.wait_for_detached_disk()
            shutil.rmtree(machine.home, ignore_errors=True)
        if self.plan.exists():
            shutil.rmtree(self.client, ignore_errors=True)
            self.plan.unlink()
        if self.folder.is_dir() and not any(self.folder.iterdir()):
            self.folder.rmdir()
        self.machines = {}

    # -- network ---------------------------------------------------------------------------------------------------
    def make_switch(self):
        start_in(self.cgroup / "switch", "unshare", "--net", "sleep", "infinity")
        own = pathlib.Path("/proc/self/ns/net").readlink()
        wait_until(lambda: self.switch() and pathlib.Path(f"/proc/{self.switch()}/ns/net").readlink() != own, 20,
                   "the switch to start")
        self.on_switch("ip", "-batch", "-", data=f"""link set lo up
            link add br0 address {ROUTER_MAC} type bridge mcast_snooping 0
            address add {ROUTER}/24 dev br0
            link set br0 up
        """)
        # The router immediately reports that it has no route, so that no program waits for a timeout.
        self.on_switch("sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        self.on_switch("nft", "-f", "-", data="""table bridge shop {
            set cut { type ifname . ifname; }
            chain forward { type filter hook forward priority 0; iifname . oifname @cut drop; }
        }""")

    def switch(self):
        return next(iter(members(self.cgroup / "switch")), None)

    def on_switch(self, *command, **options):
        return run("nsenter", f"--net=/proc/{self.switch()}/ns/net", *command, **options)

    def cut(self, name, other=None):
        if other:
            self.change_cut("add", self.machine(name), self.machine(other))
            return
        (self.machine(name).home / "cut").touch()
        self.on_switch("ip", "link", "set", name, "down", check=self.machine(name).is_on())

    def join(self, name, other=None):
        for each in [other] if other else [each for each in self.machines if each != name]:
            self.change_cut("delete", self.machine(name), self.machine(each))
        if not other:
            (self.machine(name).home / "cut").unlink(missing_ok=True)
            self.on_switch("ip", "link", "set", name, "up", check=self.machine(name).is_on())

    def change_cut(self, verb, one, other):
        pairs = f'"{one.name}" . "{other.name}", "{other.name}" . "{one.name}"'
        self.on_switch("nft", f"add element bridge shop cut {{ {pairs} }}")  # an element must exist to be deleted
        if verb == "delete":
            self.on_switch("nft", f"delete element bridge shop cut {{ {pairs} }}")

    # -- customers -------------------------------------------------------------------------------------------------
    def write(self, machine=None, address=ADDRESS):
        if machine:
            self.machine(machine).run(self.machine(machine).client, data=shop_ledger.TABLE_SQL)
        shutil.copy(shop_ledger.__file__, self.client)
        self.stop_writing()
        self.machine("web").run("systemd-run", "--unit=writer", "--collect", "--quiet", "/usr/bin/python3",
                                "/shop/shop_ledger.py", address, "/shop/ledger")

    def stop_writing(self):
        self.machine("web").run("systemctl", "stop", "writer", check=False)

    def compare(self, machine=None, address=ADDRESS):
        """Compares the ledger with the table, read at the address or on a machine."""
        account = shop_ledger.Account(self.client / "ledger")  # before the table, which may have newer rows
        query = ["--batch", "--skip-column-names", "--execute", shop_ledger.COUNT_SQL]
        if machine:
            rows = self.machine(machine).run(self.machine(machine).client, *query, timeout=300).stdout
        else:
            login = [f"--host={address}", "--user=shop", "--password=shop", "--connect-timeout=10"]
            rows = self.machine("web").run("mariadb", *login, *query, timeout=300).stdout
        return account.compare(dict(map(int, line.split()) for line in rows.splitlines()))

    def status(self):
        for machine in self.machines.values():
            state = "off" if not machine.is_on() else "frozen" if machine.is_frozen() else \
                "on" if machine.is_up() else "booting"
            cut = ", its cable is pulled" if (machine.home / "cut").exists() else ""
            print(f"{machine.name:8} {machine.address:12} {state}{cut}")


def arguments():
    folder = argparse.ArgumentParser(add_help=False)
    folder.add_argument("--folder", default=argparse.SUPPRESS)
    top = argparse.ArgumentParser(prog="shop", description=__doc__, usage=argparse.SUPPRESS,
                                  formatter_class=argparse.RawDescriptionHelpFormatter)
    top.add_argument("--folder", default="/srv/shop")
    commands = top.add_subparsers(dest="command", required=True, metavar="COMMAND", help=argparse.SUPPRESS)

    def add(name, *positional, **options):
        command = commands.add_parser(name, parents=[folder], **options)
        for each in positional:
            command.add_argument(each)
        return command
    up = add("up")
    up.add_argument("--machines", default="db1,db2,mon,web", type=lambda names: names.split(","))
    up.add_argument("--packages", required=True, type=pathlib.Path)
    up.add_argument("--release", choices=RELEASES)
    add("on", "machine").add_argument("words", nargs=argparse.REMAINDER)
    plug = add("plug")
    plug.add_argument("machines", nargs="+")
    plug.add_argument("state", choices=("in", "out"))
    add("disk", "machine").add_argument("state", choices=("new",))
    for name in ("cut", "join"):
        add(name, "machine").add_argument("other", nargs="?")
    for name in ("freeze", "thaw", "hold"):
        add(name, "machine")
    write, ledger = add("write"), add("ledger")
    write.add_argument("machine", nargs="?")
    write.add_argument("--stop", action="store_true")
    ledger.add_argument("machines", nargs="*")
    for each in (write, ledger):
        each.add_argument("--address", default=ADDRESS)
    for name in ("status", "down"):
        add(name)
    return top.parse_args()


def act(shop, args):
    """Runs the command and returns the exit code."""
    match args.command:
        case "up":
            begun = time.monotonic()
            shop.up(args.machines, args.packages, args.release)
            print(f"up after {time.monotonic() - begun:.0f} s")
            shop.status()
        case "on":
            machine = shop.machine(args.machine)
            words = args.words or ["bash", "--login"]
            words = ["bash", "-c", *words] if len(words) == 1 and " " in words[0] else words
            command = machine.command(*words)
            os.execvp(command[0], command)
        case "plug" if args.state == "in":
            shop.plug_in(args.machines)
        case "plug":
            shop.pull_plugs(args.machines)
        case "disk":
            shop.machine(args.machine).make_disk()
        case "cut" | "join":
            getattr(shop, args.command)(args.machine, args.other)
        case "freeze" | "thaw":
            shop.machine(args.machine).freeze(args.command == "freeze")
        case "hold":
            shop.machine(args.machine).hold()
        case "write" if args.stop:
            shop.stop_writing()
        case "write":
            shop.write(args.machine, args.address)
        case "ledger":
            found = {name: shop.compare(name, args.address) for name in args.machines or [None]}
            for name, each in found.items():
                print(f"{name or args.address}: {each}")
            return 0 if all(each.sound() for each in found.values()) else 1
        case "status" | "down":
            getattr(shop, args.command)()
    return 0


def main():
    args = arguments()
    if os.geteuid() != 0:
        sys.exit("shop: needs root: it makes namespaces and mounts disks")
    os.umask(0o022)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # Python ignores it, and `on` would pass that on
    try:
        return act(Shop(args.folder), args)
    except (ShopError, boot.BootError, Failure) as error:
        print(f"shop: {error}", file=sys.stderr)
        return 125
