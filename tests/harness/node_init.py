#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""PID 1 of a node of rig.py: mounts the node's file systems, starts its command, and then reaps orphans.

usage: node_init.py NODE_DIR NAME [COMMAND…]        (rig.py runs it in new mount, pid, uts, ipc and net namespaces)

NODE_DIR/disk has the node's /etc and /var, which survive a power-off. /run, /tmp and /dev/shm are tmpfs, so they do
not. NODE_DIR/shares lists folders of the host that are visible in the node, one "source target" per line. If
NODE_DIR/mysql links to an installation of MySQL, the node has that instead of MariaDB. The mounts are
not visible outside of the node."""
import ctypes
import os
import subprocess
import sys
import time

MS_BIND, MS_MOVE, MS_REC = 4096, 8192, 16384
LIBC = ctypes.CDLL(None, use_errno=True)


def mount(source, target, kind="none", flags=0, options=""):
    if LIBC.mount(source.encode(), target.encode(), kind.encode(), flags, options.encode()) != 0:
        code = ctypes.get_errno()
        raise OSError(code, f"mount {source} on {target} as {kind}: {os.strerror(code)}")


def tmpfs(target, mode="755"):
    mount("tmpfs", target, "tmpfs", 0, f"mode={mode}")


def open_for_new_names(directory, stage, without=()):
    """Mounts a tmpfs over the directory that contains all its entries, so that new ones can be created."""
    os.makedirs(stage, exist_ok=True)
    tmpfs(stage)
    for entry in os.scandir(directory):
        twin = os.path.join(stage, entry.name)
        if entry.name in without:
            continue
        if entry.is_symlink():
            os.symlink(os.readlink(entry.path), twin)
        elif entry.is_dir():
            os.mkdir(twin)
            mount(entry.path, twin, flags=MS_BIND | MS_REC)
        else:
            open(twin, "w").close()
            mount(entry.path, twin, flags=MS_BIND)
    mount(stage, directory, flags=MS_MOVE)


def share(source, target, stage):
    """Mounts the host's folder `source` at `target`, which may not exist on the host."""
    if not os.path.isdir(target):
        parent = os.path.dirname(target)
        while not os.path.isdir(parent):
            parent = os.path.dirname(parent)
        open_for_new_names(parent, stage)
        os.makedirs(target)
    mount(source, target, flags=MS_BIND | MS_REC)


def install_mysql(prefix, stage):
    """Replaces MariaDB's server by MySQL's programs."""
    open_for_new_names("/usr/sbin", stage, without=("mariadbd", "mysqld"))
    for name in ("mysqld", "mysqld.my", "mysql", "mysqlbinlog", "mysqldump"):
        os.symlink(f"{prefix}/bin/{name}", f"/usr/sbin/{name}")


def mount_var(node_dir):
    """Mounts /var: the folder of the node, or its small file system if there is one."""
    image = os.path.join(node_dir, "var.img")
    if not os.path.exists(image):
        mount(os.path.join(node_dir, "disk/var"), "/var", flags=MS_BIND | MS_REC)
        return
    # After a power-off the kernel may still use the image, which must not be mounted twice.
    for _ in range(500):
        if not subprocess.run(["losetup", "-j", image], capture_output=True, text=True, check=True).stdout:
            break
        time.sleep(0.01)
    subprocess.run(["mount", "-t", "ext4", "-o", "loop", image, "/var"], check=True)


def lay_out(node_dir):
    disk = os.path.join(node_dir, "disk")
    try:
        mount("sysfs", "/sys", "sysfs")  # /sys/class/net of this network namespace
    except OSError:
        pass  # some containers forbid it; only programs that read /sys/class/net need it
    try:
        mount("cgroup2", "/sys/fs/cgroup", "cgroup2")  # the new /sys hides the previous mount
    except OSError:
        pass
    tmpfs("/dev/shm", "1777")
    with open(os.path.join(node_dir, "shares")) as lines:
        for line in lines:
            share(*line.split(), os.path.join(node_dir, "stage"))
    if os.path.islink(mysql := os.path.join(node_dir, "mysql")):
        install_mysql(os.readlink(mysql), os.path.join(node_dir, "stage"))
    mount(os.path.join(disk, "etc"), "/etc", flags=MS_BIND)
    mount_var(node_dir)
    tmpfs("/run")
    for folder in ("lock", "netns", "resource-agents", "mysqld"):
        os.makedirs("/run/" + folder)
    import pwd  # imported here, because it must read the node's own passwd
    mysql = pwd.getpwnam("mysql")
    os.chown("/run/mysqld", mysql.pw_uid, mysql.pw_gid)
    tmpfs("/tmp", "1777")  # last, because NODE_DIR may be in the host's /tmp


def show_project(folder, handle):
    """Mounts the source tree again if the node's own file systems hide it. Tests run programs from there."""
    if os.path.isdir(folder):
        return
    os.makedirs(folder)
    mount(f"/proc/self/fd/{handle}", folder, flags=MS_BIND)


def main():
    project = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
    handle = os.open(project, os.O_PATH)
    node_dir, name, command = sys.argv[1], sys.argv[2], sys.argv[3:]
    os.umask(0o022)
    LIBC.sethostname(name.encode(), len(name))
    lay_out(node_dir)
    show_project(project, handle)
    os.close(handle)
    os.chdir("/")
    if command:
        log = open("/var/log/console.log", "ab")
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    print("ready", flush=True)
    null = os.open("/dev/null", os.O_RDWR)
    for fd in (0, 1, 2):
        os.dup2(null, fd)
    # A shell needs a third of Python's memory, and reaps orphans.
    os.execv("/bin/bash", ["init", "-c", "trap '' HUP INT TERM; while :; do sleep 86400 & wait $!; done"])


main()
