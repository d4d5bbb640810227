# SPDX-License-Identifier: GPL-2.0-or-later
"""Decides from compiled AppArmor and SELinux policies whether they allow an access (see accesses.py)."""
import functools
import pathlib
import re
import subprocess

import setools


def output(*command, **options):
    done = subprocess.run(list(map(str, command)), text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          **options)
    if done.returncode != 0:
        raise RuntimeError(f"{command[0]} exited with {done.returncode}: {done.stdout[-2000:]}")
    return done.stdout


def unpack_from_sid(folder, *packages):
    """Unpacks packages of Debian unstable into folder/root, and returns that."""
    (folder / "lists/partial").mkdir(parents=True)
    (folder / "status").touch()
    (folder / "sources.list").write_text(
        "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian sid main\n")
    apt = ["apt-get", "-qq", "-oAcquire::Languages=none", "-oDir::Etc::SourceParts=-", f"-oDir::Cache={folder}",
           f"-oDir::Etc::SourceList={folder}/sources.list", f"-oDir::State::Lists={folder}/lists",
           f"-oDir::State::status={folder}/status"]
    output(*apt, "update")
    output(*apt, "download", *packages, cwd=folder)
    for package in folder.glob("*.deb"):
        output("dpkg-deb", "--extract", package, folder / "root")
    return folder / "root"


class AppArmor:
    """The profile of a server, as apparmor_parser translates it: patterns of paths, and their permissions."""
    PACKAGES = ("apparmor", "libapparmor1", "libc6", "libstdc++6", "libgcc-s1", "libzstd1")
    PROFILES = {"mariadb-server": "mariadbd", "mysql-server": "usr.sbin.mysqld"}
    DROP_IN = "etc/apparmor.d/abstractions/mysql.d/systole"
    OF_ROOT = r"^/(etc|usr|sys|dev)/|/peer-"
    WRITE, READ, LOCK, OTHERS = 0x2, 0x4, 0x20, 14  # the bits for files of other users are shifted

    def __init__(self, root, server, drop_in=""):
        """root has the unpacked PACKAGES and the package `server`. drop_in: Systole's rules."""
        base, loader = root / "etc/apparmor.d", next(root.glob("usr/lib/*-linux-gnu/ld-linux*"))
        name = self.PROFILES[server]
        for path, text in ((root / self.DROP_IN, drop_in), (base / "local" / name, "")):
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        # The rules of child profiles do not apply to the server.
        profile = re.sub(r"^  profile .*?^  }$", "", (base / name).read_text(), flags=re.M | re.S)
        dump = output(loader, "--library-path", loader.parent, root / "usr/sbin/apparmor_parser", "--skip-kernel-load",
                      "--skip-cache", "--config-file=/dev/null", f"--base={base}", f"--Include={base}",
                      f"--kernel-features={base}/abi/4.0", "--dump=rule-exprs", input=profile, errors="replace")
        self.rules = [(re.compile(pattern), "deny" in kind, int(bits, 16)) for pattern, kind, bits
                      in re.findall(r"^rule: ([(|]*/\S*)  ->  \S+(.*?)\((0x\w+)/", dump, re.M)]
        self.has_tcp = re.search(r"^\s*network (tcp|inet stream),", profile, re.M) is not None

    def allows(self, access):
        if access.what.startswith("tcp:"):
            return self.has_tcp
        if access.what == "pipe":  # not mediated
            return True
        path = access.what.removeprefix("unix:")
        wanted = {"read": self.READ, "lock": self.LOCK, "execute": 0x1, "connect": self.READ | self.WRITE}
        wanted = wanted.get(access.how, self.WRITE) << (self.OTHERS if re.search(self.OF_ROOT, path) else 0)
        granted = {False: 0, True: 0}
        for pattern, denies, bits in self.rules:
            if pattern.fullmatch(path):
                granted[denies] |= bits
        return granted[False] & ~granted[True] & wanted == wanted


class SELinux:
    """A policy with its default booleans."""
    OF_FILE = {"read": "open read", "write": "open write", "create": "create", "remove": "unlink", "lock": "lock",
               "inherit": "append", "execute": "execute"}
    OF_FOLDER = {"read": "open read", "create": "create", "remove": "rmdir", "write": "setattr", "inherit": "read"}

    def __init__(self, policy, file_contexts):
        self.policy, self.file_contexts = setools.SELinuxPolicy(str(policy)), file_contexts

    @functools.cache
    def label(self, path, kind="file"):
        """Returns the type that the policy defines for the path; <<none>> if it inherits one."""
        context = output("matchpathcon", "-n", "-N", "-m", kind, "-f", self.file_contexts, path).strip()
        return context.split(":")[2] if ":" in context else context

    @functools.cache
    def rules_of(self, source):
        """A query reads the whole policy, which takes seconds."""
        query = setools.TERuleQuery(self.policy, ruletype=["allow", "type_transition"], source=source)
        return [rule for rule in query.results() if rule.enabled()]

    @functools.cache
    def rules(self, kind, source, target, of_class):
        names = {target, *map(str, self.policy.lookup_type(target).attributes())}
        return [rule for rule in self.rules_of(source)
                if (rule.ruletype.name, str(rule.tclass)) == (kind, of_class) and str(rule.target) in names]

    @functools.cache
    def may(self, source, target, of_class, permissions):
        granted = {each for rule in self.rules("allow", source, target, of_class) for each in rule.perms}
        return granted >= set(permissions.split())

    def domain(self, caller, program):
        """Returns the domain in which the program runs."""
        rules = self.rules("type_transition", caller, self.label(program), "process")
        return str(rules[0].default) if rules else caller

    def new_label(self, domain, folder, kind):
        """Returns the type of a new file, ignoring the rules for certain names."""
        rules = self.rules("type_transition", domain, folder, kind)
        return next((str(rule.default) for rule in rules if len(str(rule).split()) == 4), folder)

    def label_of_new(self, path, kind, creator):
        label = self.label(str(path), kind)
        if label != "<<none>>":
            return label
        return self.new_label(creator, self.label_of_new(path.parent, "dir", creator), kind)

    def port(self, number):
        found = setools.PortconQuery(self.policy, protocol="tcp", ports=(number, number), ports_overlap=True).results()
        return str(min(found, key=lambda each: each.ports.high - each.ports.low).context.type_)

    def allows(self, access, domain="mysqld_t", caller="initrc_t"):
        how, what = access.how, access.what
        if what.startswith("tcp:"):
            return self.may(domain, self.port(int(what[4:])), "tcp_socket", f"name_{how}")
        if what == "pipe":
            return self.may(domain, caller, "fifo_file", "read write")
        if what == "memfd":
            label = self.new_label(caller, "tmpfs_t", "file")
            return self.may(domain, label, "file", "open read" if how == "read" else "read write")
        if not what.startswith(("/", "unix:/")):
            return False
        path = pathlib.PurePath(what.removeprefix("unix:"))
        folders = [self.label_of_new(each, "dir", caller) for each in path.parents]
        if what.startswith("unix:"):
            kind, wanted = "sock_file", "create" if how == "bind" else "write"
        else:
            kind, wanted = ("dir", self.OF_FOLDER[how]) if what.endswith("/") else ("file", self.OF_FILE[how])
        changes = {"create": "write add_name", "bind": "write add_name", "remove": "write remove_name"}.get(how, "")
        label = self.label_of_new(path, kind, domain)
        return all(self.may(domain, each, "dir", "search") for each in folders) and \
            self.may(domain, folders[0], "dir", changes) and self.may(domain, label, kind, wanted)
