# SPDX-License-Identifier: GPL-2.0-or-later
"""Records with strace what a server's programs access on a machine, so that it can be compared with security policies
on a kernel that does not enforce them."""
import os
import re
import typing

MARIADB, MYSQL = ("/usr/sbin/mariadbd", "/usr/bin/mariadb-backup"), ("/usr/sbin/mysqld",)
CALLS = ("open,openat,creat,mkdir,mkdirat,rmdir,unlink,unlinkat,rename,renameat,renameat2,link,linkat,symlink,"
         "symlinkat,truncate,chmod,fchmodat,chown,fchownat,execve,chdir,flock,fcntl,bind,connect,kill,ptrace,"
         "pidfd_send_signal")
# Takes the program's place. With -D, the program keeps the process that its caller has started. MySQL finds its
# files relative to its program, which therefore stays in a folder directly below /usr.
WRAPPER = f"""#!/bin/sh
name=$(basename "$(readlink -f "$0")")
trace=/var/traces/$name.$$
(umask 022; echo "$*"; grep -E '^(Uid|CapEff|NoNewPrivs):' /proc/$$/status) >"$trace.start" &
wait
(ls -l /proc/$$/fd >>"$trace.start") &
wait
exec strace -D -f --seccomp-bpf -qq -y -e signal=none -e status=successful,failed -e trace={CALLS} -o "$trace" \\
  "/usr/traced/$name" "$@"
"""


class Access(typing.NamedTuple):
    """how: read, write, create, remove, lock, execute, inherit (a descriptor), bind or connect; signal or ptrace.
    what: a path, which ends with a slash for a folder; "tcp:PORT"; "unix:PATH"; "memfd"; "pipe"; or "other process"."""
    program: str
    how: str
    what: str


class Start(typing.NamedTuple):
    program: str
    arguments: str
    user: int
    capabilities: int
    no_new_privileges: bool


def begin(machine, programs):
    """Traces all later starts of the programs. The machine needs strace."""
    machine.run("install", "-d", "-m", "1777", "/var/traces", "/usr/traced")
    for program in programs:
        machine.run("mv", program, "/usr/traced/")
        machine.write(program, WRAPPER, "755")
    machine.run("sync", "-f", "/usr/traced")  # the machine may lose power


def general(path):
    """Replaces the numbers of processes and the names of tables, so that similar accesses are equal."""
    path = re.sub(r"^(/var/lib/mysql[^/]*/[^/]+/)[^/]+$", r"\1table", re.sub(r"/#sql[^/]*$", "/#sql", path))
    return re.sub(r"^/proc/(?:\d+|self)/(task/\d+/)?", lambda found: "/proc/1/" + "task/1/" * bool(found[1]), path)


def of_socket(call, arguments):
    if found := re.search(r'sun_path="(.*?)"', arguments):
        yield call, "unix:" + found[1]
    elif (found := re.search(r"sin6?_port=htons\((\d+)\)", arguments)) and found[1] not in ("0", "53"):
        yield call, "tcp:" + found[1]


def of_open(arguments, path):
    if "O_PATH" in arguments:
        return
    if path.startswith("/memfd:"):
        yield "read", "memfd"
    elif "O_TMPFILE" in arguments:
        yield "create", os.path.dirname(path) + "/temporary"
    elif "O_DIRECTORY" in arguments:
        yield "read", path.rstrip("/") + "/"
    else:
        for flags, how in (("O_RDONLY|O_RDWR", "read"), ("O_WRONLY|O_RDWR", "write"), ("O_CREAT", "create")):
            if re.search(flags, arguments):
                yield how, path


def of_call(call, arguments, result, folder, own):
    """Yields how and what. folder: the current one; own: the program's process."""
    paths = [os.path.normpath(os.path.join(base or folder, name))
             for base, name in re.findall(r'(?:<([^>]*)>, )?"([^"]*)"', arguments)]
    if call in ("bind", "connect"):
        if "ENOENT" not in result:
            yield from of_socket(call, arguments)
    elif call in ("kill", "ptrace", "pidfd_send_signal"):
        if not arguments.startswith(f"{own},") and "ESRCH" not in result:  # MySQL probes the pid in a lock file
            yield "ptrace" if call == "ptrace" else "signal", "other process"
    elif result.startswith("-1") or call == "chdir":
        return
    elif call in ("open", "openat", "creat"):
        yield from of_open(arguments, re.search("<(.*?)>", result)[1])
    elif call in ("flock", "fcntl"):
        if re.search("LOCK_|SETLK", arguments):
            yield "lock", re.search("<(.*?)>", arguments)[1]
    elif call == "execve":
        if not paths[0].startswith("/usr/traced/"):
            yield "execute", paths[0]
    elif call.startswith("rename"):
        yield from (("remove", paths[0]), ("create", paths[1]))
    else:
        how = "remove" if re.match("unlink|rmdir", call) else "create" if re.search("mkdir|link", call) else "write"
        yield how, paths[-1] + "/" * ("dir" in call or "AT_REMOVEDIR" in arguments)


def of_trace(text, own):
    folder = "/"
    for call, arguments, result in re.findall(r"^\d+ +(\w+)\((.*)\) += (.*)$", text, re.M):
        if call == "chdir" and result == "0":
            folder = os.path.join(folder, arguments.strip('"'))
        yield from of_call(call, arguments, result, folder, own)


def of_descriptors(listing):
    for target in re.findall(r" \d+ -> (.*)", listing):
        kind = re.match(r"/?(memfd|pipe|socket):", target)
        if target not in MARIADB + MYSQL:  # the shell's own script
            yield "inherit", kind[1] if kind else target


def take(machine):
    """Returns the starts and the accesses since the last call. Of a program that still runs, later ones are lost."""
    text = machine.run("sh", "-c", "cd /var/traces && tail -vn +1 -- * && rm -- * && sync .", timeout=600).stdout
    starts, accesses = [], set()
    for name, own, is_start, content in re.findall(r"^==> ([\w-]+)\.(\d+)(\.start)? <==\n(.*?)(?=^==> |\Z)", text,
                                                    re.M | re.S):
        if is_start:
            user, capabilities, forbids = re.findall(r"^\w+:\t(\w+)", content, re.M)
            starts.append(Start(name, content.partition("\n")[0], int(user), int(capabilities, 16), forbids == "1"))
        found = of_descriptors(content) if is_start else of_trace(content, own)
        accesses.update(Access(name, how, general(what)) for how, what in found)
    # A folder can be opened without O_DIRECTORY.
    folders = {os.path.dirname(each.what) for each in accesses} - {"/"}
    return starts, {each._replace(what=each.what + "/" * (each.what in folders)) for each in accesses}


def forbidden(used, program, allows):
    """Returns what the program has accessed although a policy does not allow it."""
    # A server that cannot use its inherited input gets /dev/null instead; this one is empty.
    return sorted({each.what for each in used
                   if each.program == program and each[1:] != ("inherit", "memfd") and not allows(each)})
