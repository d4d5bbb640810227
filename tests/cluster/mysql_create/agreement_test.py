#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""One pair with a witness goes through over 50 incidents and requests, while applications with real drivers write.
After each, the status, the events, the page and the mails must agree with the applications' log. A fault that lasts is
repaired only as the status advises. Two sabotaged incidents show that the judge notices a disagreement.

usage: agreement_test.py BUILD_FOLDER [--mysql] [--busy] [INCIDENT…]
  --busy  other tests run at the same time: use long timeouts, and do not compare times
What was said about each incident stays among the logs, in INCIDENT.txt."""
import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import re
import shutil
import signal
import sys
import threading
import time

import incidents_test as basic
from harness import inbox, mysql
from harness.clients.agreement import JARGON, NOTICED, Account, judge_times, judge_words
from harness.clients.applications import SHOP_SQL, Applications
from harness.cluster import VIP, Cluster
from harness.debian import USER_SQL, BareMachines
from harness.mariadb import MARIADB
from harness.page import Browser, PageCluster
from harness.programs import build_folder
from harness.rig import RigError
from harness.waiting import Failure, wait_until

BUSY = "--busy" in sys.argv
PATIENCE = 240 if BUSY else 90  # seconds, as all times here
TOLERANCE = 2
MAIL_DELAY = 16  # ten quiet seconds, and the interval at which the status is read
DRIVERS = [(driver, "guide") for driver in ("mysqli", "hikari", "pdo", "sqlalchemy")]
UNKNOWN = 3  # the exit code of a status that cannot tell whether clients are served
MEMBERS = ("n1", "n2", "n3")
# The advice that an administrator can paste into a shell.
COMMAND = r"systole (?:cleanup|mysql (?:archives|reseed)|(?:standby \w+|maintenance) --off)[\w -]*"
WAITED = r": clients waited [\d.]+ s, \d+ connections? (was|were) cut$"
# The overlay lets a node replace its server's program.
BOOT = """mkdir /run/upper /run/work; mount -t overlay none {0} -o lowerdir={0},upperdir=/run/upper,workdir=/run/work
/etc/init.d/systole start"""
INCIDENTS = {}


@dataclasses.dataclass
class Incident:
    act: object
    headline: str  # a pattern, in which {p} and {r} are the primary and the replica before the incident
    is_planned: bool = False
    is_mailed: bool = False  # even without an outage
    is_brief: bool = False  # its outage may end between two requests
    tolerance: float = TOLERANCE
    sabotage: str = None  # what the judge must say of all four sources


def incident(headline="", **more):
    return lambda act: INCIDENTS.update({act.__name__: Incident(act, headline, **more)})


def request(headline):
    return incident(headline, is_planned=True)


class Shop(basic.Shop, BareMachines, PageCluster):
    tools = PageCluster.tools
    product = "mysql" if "--mysql" in sys.argv else "mariadb"

    def __init__(self, build):
        Cluster.__init__(self, build, f"ag{os.getpid() % 10000}", build / f"agreement-{self.product}-logs", 3,
                         deadtime=5000 if BUSY else 2000)
        self.busy, self.applications = BUSY, Applications(self, DRIVERS)
        self.address, self.browser = VIP, Browser(self, "n1")
        self.statuses, self.recipients, self.found = [], [], []
        self.advised = set()
        self.given_up, self.forges = set(), False  # the writes that a restore has dropped; see the sabotage
        self.threads = [threading.Thread(target=self.visit),
                        *(threading.Thread(target=self.sample, args=[node]) for node in ("n1", "n2"))]

    def set_up(self):
        self.lay_out("sh\0-c\0" + BOOT.format(mysql.prefix() / "bin" if self.is_mysql else "/usr/sbin"), "")
        for node in MEMBERS:
            self.rig.poweron(node)
        self.names = ["n1", "n2"]
        self.at_once(self.install)
        self.at("n1", *MARIADB, data=USER_SQL + SHOP_SQL)
        said = self.run("n1", f"init --database {VIP}/24 --deadtime {self.deadtime} --backup-to /var/backups/db")
        for node, command in zip(("n2", "n3"), re.findall(r"systole (join (?:--witness )?\S+)", said)):
            self.run(node, command)
        self.add_user("n1", "ann", "-G", "haclient")
        self.enable_page()
        self.applications.start()
        self.client("inbox", inbox.__file__)
        for thread in self.threads:
            thread.start()
        self.until("n1", 0, "can restore")
        self.until_well()
        self.add_recipient()
        time.sleep(3)

    def stop(self, keep=False):
        self.applications.ended.set()
        for thread in filter(threading.Thread.is_alive, self.threads):
            thread.join(PATIENCE)
        self.applications.stop()
        super().stop(keep)

    def run(self, node, command):
        return self.at(node, "timeout", 2 * PATIENCE, "systole", *command.split()).stdout

    # -- the applications --------------------------------------------------------------------------------------------
    def visit(self):
        for application in itertools.cycle(DRIVERS):
            if self.applications.ended.wait(0.15):
                return
            self.applications.write(*application)

    def writes(self):
        return [each for each in self.applications.requests if each.is_acknowledged and each.end]

    def first_write_after(self, moment):
        return any(each.begin > moment for each in self.writes())

    def lost_writes(self):
        written = {str(each.tag) for each in self.writes()} - self.given_up
        return written - {tag for tag, in self.sql(self.primary(), "SELECT tag FROM shop.orders", PATIENCE)}

    # -- the administrator -------------------------------------------------------------------------------------------
    def sample(self, node):
        while not self.applications.ended.wait(1):
            with contextlib.suppress(RigError):  # the node is off
                asked, status = time.monotonic(), self.status(node)
                if status and status["exit_code"] != UNKNOWN:
                    self.statuses.append((asked, time.monotonic(), status["health"] == "out of service"))
                    self.advised.update(status["advice"])

    def advice(self, node):
        status = self.status(node) or {}
        return "\n".join(status.get("advice", []) + status.get("problems", []))

    def repair(self, fault, node, advice, after=lambda: None):
        """Causes the fault, and removes it when the node's status gives this advice."""
        with fault:
            try:
                after()
                wait_until(lambda: re.search(advice, self.advice(node)), PATIENCE / 2, f"the advice '{advice}'", 0.5,
                           lambda: self.said(node)[1])
                if re.search(JARGON, text := self.said(node)[1]):
                    self.found.append(("status", "wrong words", text))
            except Failure as failure:
                self.found.append(("status", "no advice", failure))

    def until_well(self):
        """Runs each command that the status advises, once."""
        followed = set()

        def is_well():
            for line in self.advice("n1").splitlines():
                if (command := re.search(COMMAND, line)) and line not in followed:
                    followed.add(line)
                    where = re.search(r"\b(n[12])\b", line)
                    self.at(where[1] if where else "n1", *command[0].split(), check=False)
            return all("All is well." in self.said(node)[1] for node in self.names) and self.redundant()
        wait_until(is_well, PATIENCE, "the advice to cure the fault", 0.5, lambda: self.said("n1")[1])

    def add_recipient(self):
        """Each incident has its own, because repeated messages to one recipient are postponed."""
        name = f"ann{len(self.recipients)}"
        self.recipients.append(f"{name}@example.org")
        for old in self.recipients[-3:-2]:
            self.run("n1", f"alert remove {old}")
        self.run("n1", f"alert add {self.recipients[-1]} --smtp smtp://{self.rig.address('cl')}:2525")
        wait_until(lambda: f'"notify-{name}.' in self.run("n1", "events --json --since 5min"), PATIENCE,
                   "the recipient to be known", 0.5)

    def mails(self):
        return [each for each in inbox.received(self, "mail") if f"To: {self.recipients[-2]}" in each]

    def subjects(self):
        return re.findall(r"(?m)^Subject: \S+ (.*?)\r", "".join(self.mails()))

    def page(self):
        if self.browser.send("/api/state")[0] != 200:
            wait_until(lambda: self.browser.log_in("ann")[0] == 200, PATIENCE, "the login", 1)
        return self.browser.ask("/api/state")[1]

    def account(self, begin, since):
        """The events are read on one node, and the page on the other."""
        def others(headlines):
            return [each for each in headlines if not re.fullmatch(r"(root ran 'systole alert \w+' on n1;? ?)+", each)]

        page, end = self.page(), time.monotonic()
        if page["health"] == "out_of_service":
            self.found.append(("page", "invented", page["verdict"]))
        stamp = time.strftime("%F %T", time.localtime(since))
        events = re.findall(r"(?m)^\w{3} (\d{4}-\S+ \S+)  (.*)", self.run("n2", "events --since 1h"))
        outages = [((each["to_ms"] or page["now_ms"]) - each["from_ms"], each["unwatched_ms"])
                   for each in page["outages"] if (each["to_ms"] or page["now_ms"]) > since * 1000]
        written = [each.end for each in self.writes() if each.end > begin and not each.error]
        forged = [begin + n / 10 for n in range(int(10 * (end - begin)))] * self.forges
        return Account(sorted([begin, end, *forged, *written]),
                       sorted(each for each in self.statuses if each[0] > begin),
                       others(text for at, text in events if at >= stamp),
                       others(each["headline"] for each in page["incidents"] if each["at_ms"] >= since * 1000),
                       [((most - unwatched) / 1000, most / 1000) for most, unwatched in outages], self.subjects())

    def judge(self, case, account):
        yield from judge_words(account, case.is_planned, case.headline.format(p=self.p, r=self.r))
        if not BUSY or case.sabotage:
            yield from judge_times(account, case.is_planned, case.is_brief, case.tolerance)
        if case.is_planned and (needless := [each for each in list(self.advised) if "reseed" in each]):
            yield "status", "needless advice", needless
        if case.is_mailed and not account.subjects:
            yield "mails", "missed", "there is none"

    def go_through(self, name):
        """Returns the disagreements."""
        case, self.found, self.forges = INCIDENTS[name], [], False
        self.advised.clear()
        self.p = wait_until(self.redundant, PATIENCE, "a replica in sync")
        self.r, begin, since = self.other(self.p), time.monotonic(), int(time.time()) - 1  # events are dated back
        try:
            case.act(self)
        except (Failure, RigError) as failure:
            self.found.append(("incident", "failed", failure))
        self.until_well()
        self.applications.await_success(PATIENCE)
        if self.status("n1", PATIENCE)["failures"]:  # or those of several incidents would add up
            self.run("n1", "cleanup")
            self.until_well()
        calm = time.monotonic()
        self.add_recipient()
        time.sleep(3)  # what follows is another incident
        account = self.account(begin, since)
        while time.monotonic() < calm + 70:
            account.subjects = self.subjects()
            lacks = {each[:2] for each in self.judge(case, account)} & {("mails", "missed"), ("mails", "no all-clear")}
            if (not lacks or case.sabotage) and (account.subjects or time.monotonic() > calm + MAIL_DELAY):
                break
            time.sleep(0.5)
        account = self.account(begin, since)
        found = self.found + list(self.judge(case, account))
        if case.sabotage:
            found = [(source, "the judge is blind", found) for source in ("status", "events", "page", "mails")
                     if (source, case.sabotage) not in {each[:2] for each in found}]
        if lost := self.lost_writes():
            found.append(("database", "lost writes", sorted(lost)))
        steps = self.run("n2", f"events --verbose --since {time.time() - since + 1:.0f}s")
        (self.logs / f"{name}.txt").write_text("\n".join([steps, *self.mails()]))
        print(f"{name} ({time.monotonic() - begin:.0f} s): the applications paused for {account.pause:.1f} s",
              *account.headlines, *(f"mail: {each}" for each in account.subjects),
              *("DISAGREES: {}: {}: {}".format(*each) for each in found), sep="\n    ", flush=True)
        return found

    # -- faults ------------------------------------------------------------------------------------------------------
    def reboot(self, node):
        self.at(node, "timeout", PATIENCE, "/etc/init.d/systole", "stop")
        with self.off(node):
            time.sleep(3)

    @contextlib.contextmanager
    def invalid_option(self, node):
        option = self.rig.disk(node, "etc/mysql/conf.d/typo.cnf")
        option.write_text("[mysqld]\ndefault_tmp_storage_engine=NoSuch\n")  # only a start finds that out
        yield
        option.unlink()

    def kill_program(self, node, program):
        self.rig.signal(self.pids_of(node, program)[0], signal.SIGKILL)
        time.sleep(2)


# -- requests --------------------------------------------------------------------------------------------------------
request("^root switched the primary to {r}" + WAITED)(basic.switchover)


@request("^root switched the primary to {r}: .* [1-9]\\d* connections? (was|were) cut")
def switchover_cuts_a_transaction(shop):
    child = shop.client("long", "mariadb", "--no-defaults", "-h", VIP, "-uapp", "-papp", "-e", "BEGIN; DO SLEEP(600)")
    wait_until(lambda: "SLEEP(600)" in (shop.ask(shop.p, "-e", "SHOW PROCESSLIST") or ""), PATIENCE, "the transaction")
    shop.run(shop.r, "mysql switch --yes")
    child.wait(PATIENCE)
    del shop.children["long"]


@request("^ann switched the primary to {r}" + WAITED)
def switchover_on_the_page(shop):
    shop.page()
    shop.browser.ask("/api/act", {"action": "switch", "resource": "db", "node": shop.r, "really": True})
    shop.until_taken_over()


@request("^root restarted the servers of db" + WAITED)
def servers_are_restarted(shop):
    shop.run(shop.p, "mysql restart")


@request("^root upgraded the servers of db")
def server_is_upgraded(shop):
    program = os.readlink(f"/proc/{shop.server(shop.r)}/exe")
    shop.at(shop.r, "sh", "-c", f"cp {program} {program}.new && mv {program}.new {program}")
    shop.until(shop.p, 0, "systole mysql upgrade")
    shop.run(shop.r, "mysql upgrade --yes")


@request("^Systole was (upgraded|restarted in place on n3)")
def systole_is_upgraded(shop):
    os.rename(shutil.copy2(shop.stage / "bin/crmd", shop.stage / "new"), shop.stage / "bin/crmd")
    for node in MEMBERS:
        shop.run(node, "daemon reexec")
        shop.until_well()


@request("^root requested a new copy of db for {r}")
def replica_gets_a_new_copy(shop):
    server = shop.server(shop.r)
    shop.run(shop.r, "mysql reseed --yes")
    wait_until(lambda: shop.server(shop.r) != server, PATIENCE, "the restart with the copy", 0.5)


@request("^root restored db")
def database_is_restored(shop):
    shop.run(shop.p, "mysql restore --yes")
    shop.until_written()
    shop.given_up |= shop.lost_writes()


@request("^root (put {p} into standby" + WAITED + "|ended the standby of {p})")
def primary_goes_to_standby(shop):
    shop.run(shop.p, f"standby {shop.p} --wait")


@request("^root (put {r} into standby|ended the standby of {r})$")
def replica_stays_in_standby(shop):
    shop.run(shop.p, f"standby {shop.r} --wait")
    time.sleep(MAIL_DELAY)


@request("^root (moved db to {r}" + WAITED + "|cleared the moves of db)")
def primary_is_moved(shop):
    shop.run(shop.p, f"move db {shop.r} --wait")
    shop.run(shop.p, "move db --clear")


@request("^root (began|ended) the maintenance$")
def maintenance(shop):
    shop.run(shop.p, "maintenance")
    time.sleep(3)


@request("^root changed the settings .*deadtime[^:]*$")
def deadtime_is_changed(shop):
    shop.run(shop.r, f"config set deadtime={shop.deadtime + 100} --yes")


@request("^root changed the settings .db.max_failover_time.")
def parameter_is_changed(shop):
    shop.run(shop.r, "config set db.max_failover_time=100 --yes")


@request("^root replaced the cluster's key")
def key_is_rotated(shop):
    shop.run(shop.p, "keygen --rotate")


@request("^root changed the replication password of db")
def password_is_changed(shop):
    shop.run(shop.p, "mysql password --yes")


@request("^root (removed n3 from|added n3 to) the cluster$")
def witness_is_replaced(shop):
    shop.run(shop.p, "node remove n3 --yes")
    shop.at("n3", "sh", "-c", "/etc/init.d/systole stop; rm -r /etc/systole/* /var/lib/systole/*")
    shop.run("n3", re.search(r"join --witness \S+", shop.run(shop.p, "node add"))[0])


@request("^root (added|removed) the resource web$")
def address_is_added_and_removed(shop):
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        for command in ("add address 10.77.0.77/24 --name web", "remove web") * 2:
            work = thread.submit(shop.run, shop.p, command)
            while not work.done():
                shop.found += [("status", "invented", each) for node in shop.names
                               for each in shop.status(node, PATIENCE)["outages"]]
            work.result()


@request("^{p} left the cluster and returned" + WAITED)
def primary_is_rebooted(shop):
    shop.reboot(shop.p)


@request("^{r} left the cluster and returned$")
def replica_is_rebooted(shop):
    shop.reboot(shop.r)


@request("^{r} left the cluster and returned$")
def service_is_restarted(shop):
    shop.at(shop.r, "timeout", PATIENCE, "/etc/init.d/systole", "restart")


@request("^n3 left the cluster and returned$")
def witness_is_rebooted(shop):
    shop.reboot("n3")


# -- requests that go wrong ------------------------------------------------------------------------------------------
@incident("root .*restart the servers.*db on {r} failed", is_mailed=True)
def restart_meets_an_invalid_option(shop):
    shop.repair(shop.invalid_option(shop.r), shop.p, f"{shop.r}.*systole cleanup",
                lambda: shop.systole(shop.p, "restart"))


@incident("root switched the primary to {r}; .*out of service", is_mailed=True)
def address_does_not_move(shop):
    port = f"iifname p0-{shop.r}"
    shop.repair(shop.dropped("sw", f"{port} arp saddr ip {VIP}", f"{port} ip saddr {VIP}"), shop.r,
                "network|packets reach",
                lambda: (shop.systole(shop.p, "switch"), time.sleep(NOTICED)))
    shop.at("cl", "ip", "neighbour", "flush", "all")  # no node can see a client's stale entry


# -- faults that the cluster repairs ---------------------------------------------------------------------------------
incident("db on {p} failed", is_mailed=True, is_brief=True)(basic.primary_crashes)
incident("db on {r} failed", is_mailed=True)(basic.replica_crashes)
incident("db-vip on {p} failed", is_mailed=True, is_brief=True)(basic.address_is_deleted)
incident("out of service")(basic.both_databases_lose_power)
incident("out of service")(basic.all_machines_lose_power)
incident()(basic.primary_is_made_read_only)
incident()(basic.replication_is_stopped)
incident()(basic.helpers_are_killed)


@incident("db on {p}", is_mailed=True)
def primary_hangs(shop):
    shop.kill(shop.p, signal.SIGSTOP)
    shop.until_written()


@incident()
def guardian_is_killed(shop):
    shop.kill_program(shop.p, "systole-guardia")


@incident()
def stranger_knocks_at_all_ports(shop):
    for node, port in itertools.product(shop.names, ("tcp/{}/3306", "tcp/{}/3307", "tcp/{}/7630", "udp/{}/5407")):
        shop.at("gw", "timeout", 3, "bash", "-c",
                f"for i in $(seq 30); do echo hello >/dev/{port.format(shop.rig.address(node))}; done", check=False)


@incident()
def application_locks_another_table(shop):
    with shop.session(shop.p, "LOCK TABLES demo.ledger WRITE"):
        time.sleep(6)


# -- faults that need the administrator ------------------------------------------------------------------------------
@incident("{p} was lost", is_mailed=True)
def primary_loses_power(shop):
    shop.repair(shop.off(shop.p), shop.r, f"check {shop.p}: it must be on", shop.until_taken_over)


@incident("{r} was lost", is_mailed=True)
def replica_loses_power(shop):
    shop.repair(shop.off(shop.r), shop.p, f"check {shop.r}: it must be on", shop.until_alone)


@incident("n3 was lost", is_mailed=True)
def witness_loses_power(shop):
    shop.repair(shop.off("n3"), shop.p, "check n3: it must be on")


@incident("lost contact with each other")
def replica_loses_the_witness(shop):
    shop.repair(shop.dropped(shop.r, f"ip saddr {shop.rig.address('n3')}"), shop.p, "link status")


@incident("lost", is_mailed=True)
def primary_is_cut_off(shop):
    shop.repair(shop.cut(shop.p), shop.r, f"check {shop.p}.*network", shop.until_taken_over)


@incident("lost contact with each other|{p} was lost", is_mailed=True)
def primary_hears_no_heartbeats(shop):
    shop.repair(shop.dropped(shop.p, "udp dport 5407"), shop.r, f"check {shop.p}.*network", shop.until_taken_over)


@incident("lost", is_mailed=True)
def replica_is_cut_off(shop):
    shop.repair(shop.cut(shop.r), shop.p, f"check {shop.r}.*network", shop.until_alone)


@incident("lost", is_mailed=True)
def primary_machine_stands_still(shop):
    shop.repair(shop.paused(shop.p), shop.r, f"check {shop.p}.*hangs", shop.until_taken_over)


@incident("lost", is_mailed=True)
def witness_and_replica_lose_power(shop):
    shop.repair(shop.off("n3", shop.r), shop.p, "one of them is on", lambda: time.sleep(5))


@incident("{p} was lost", is_mailed=True, is_brief=True, tolerance=TOLERANCE / 2)
def manager_is_killed(shop):
    """The server serves until the lease expires, so the outage is shorter than the deadtime."""
    shop.at(shop.p, "sh", "-c", "kill -9 $(cat /run/systole/crmd.pid)")
    shop.repair(contextlib.nullcontext(), shop.r, f"check {shop.p}.*run systole", shop.until_taken_over)
    shop.at(shop.p, "/etc/init.d/systole", "start")


@incident("out of service")
def backup_locks_all_tables(shop):
    shop.repair(shop.session(shop.p, "FLUSH TABLES WITH READ LOCK"), shop.r, "KILL the one with the lock",
                lambda: time.sleep(5))


@incident("out of service")
def firewall_closes_the_clients_port(shop):
    shop.repair(shop.dropped(shop.p, "tcp dport 3306"), shop.r, "nft list", lambda: time.sleep(NOTICED))


@incident("out of service")
def firewall_admits_only_local_clients(shop):
    time.sleep(5)  # the evidence is that steady writes end
    shop.repair(shop.dropped(shop.p, "iifname != lo tcp dport { 3306, 3307 }"), shop.r, "canary=false")


@incident()
def firewall_separates_the_servers(shop):
    rule = f"ip saddr {shop.rig.address(shop.r)} tcp dport {{ 3306, 3307 }}"
    shop.repair(shop.dropped(shop.p, rule), shop.p, "nft list", lambda: time.sleep(NOTICED))


@incident()
def firewall_closes_the_replicas_port(shop):
    shop.repair(shop.dropped(shop.r, "tcp dport 3306"), shop.p, f"{shop.r}.*(firewall|nft list)")


@incident()
def only_the_replica_is_locked_out(shop):
    shop.repair(shop.dropped(shop.p, f"ip saddr {shop.rig.address(shop.r)} ip daddr {VIP}"), shop.p, "nft list")


@incident("out of service")
def primary_crashes_in_maintenance(shop):
    shop.run(shop.p, "maintenance")
    shop.kill(shop.p)
    shop.until(shop.r, 2, "has ended")


@incident("db on {r}")
def replica_loses_a_table(shop):
    server = shop.server(shop.r)
    shop.sql(shop.r, shop.forced("SET sql_log_bin=0; DROP TABLE shop.stock"), PATIENCE)
    wait_until(lambda: shop.server(shop.r) != server or "reseed" in shop.advice(shop.p), PATIENCE,
               "a new copy, or the advice to make one", 0.5, lambda: shop.said(shop.p)[1])


@incident("db on {r} failed", is_mailed=True)
def replica_cannot_read_its_files(shop):
    @contextlib.contextmanager
    def unreadable():
        shop.at(shop.r, "chmod", "0", f"{basic.DATADIR}/ibdata1")
        shop.kill(shop.r)
        yield
        shop.at(shop.r, "chmod", "660", f"{basic.DATADIR}/ibdata1")
    shop.repair(unreadable(), shop.p, "fix .*systole cleanup")


# -- sabotage --------------------------------------------------------------------------------------------------------
@incident(sabotage="missed")
def sabotage_hides_an_outage(shop):
    with shop.dropped("cl", "tcp sport 3306"):
        time.sleep(NOTICED + TOLERANCE + 4)


@incident(sabotage="invented", is_mailed=True)
def sabotage_forges_the_log(shop):
    shop.forges = True
    shop.repair(shop.session(shop.p, "FLUSH TABLES WITH READ LOCK"), shop.r, "lock", lambda: time.sleep(NOTICED))


def main():
    shop, disagreements = Shop(build_folder()), {}
    names = [word for word in sys.argv[1:] if word not in ("--busy", "--mysql")] or list(INCIDENTS)
    if unknown := set(names) - set(INCIDENTS):
        sys.exit(f"unknown incidents: {unknown}; there are: {' '.join(INCIDENTS)}")
    try:
        shop.set_up()
        for name in names:
            disagreements[name] = shop.go_through(name)
    finally:
        shop.stop()
        for name, found in disagreements.items():
            for source, fault, _ in found:
                print(f"{name}: {source}: {fault}")
        print(f"{sum(not found for found in disagreements.values())} of {len(names)} incidents agree")
    sys.exit(any(disagreements.values()))


if __name__ == "__main__":
    main()
