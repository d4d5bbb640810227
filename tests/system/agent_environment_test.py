#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Agents get the same variables from Systole as from Pacemaker, and the tools that Debian's agents call answer alike.

usage: agent_environment_test.py BUILD_FOLDER. Exits with 77 if there is no mirror."""
import re
import typing
import unittest

from harness.programs import build_folder
from harness.system.packages import INSTALL, make_packages
from harness.system.pair import NODES, Pair

# Only Pacemaker sets these variables, and no agent reads them. Systole's agents recognize Pacemaker by PCMK_*.
OMITTED = r"PCMK_\w+|HA_(cluster_type|quorum_type|mcp|logfacility|logfile)|OCF_RESKEY_CRM_meta_record_pending|" \
          r"INVOCATION_ID|JOURNAL_STREAM|SYSTEMD_EXEC_PID|VALGRIND_OPTS"
# These variables differ on purpose. HA_LOGFILE is set only if cluster.conf names a log file.
DIFFERENT = r"SYSTOLE_\w+|PATH|HA_SBIN_DIR|SHELL|HA_LOGFILE"
# The programs of Pacemaker and Corosync that agents call, and those that they only mention.
TOOLS = {"attrd_updater", "cibadmin", "crm_attribute", "crm_master", "crm_mon", "crm_node", "crm_resource",
         "crm_simulate", "pacemakerd"}
MENTIONED = {"corosync"}
# Each line is a way in which one of Debian's agents uses a tool. storage-mon and rabbitmq-server-ha bypass $HA_SBIN_DIR
# and the given PATH.
USES = r"""pacemakerd -$ | grep -o '^Pacemaker 2\.1'
unshare --uts bash -c 'hostname other; . $OCF_ROOT/lib/heartbeat/ocf-shellfuncs; ocf_local_nodename' >/srv/name
unshare --uts perl -I$OCF_ROOT/lib/heartbeat -MOCF_Functions -e '`hostname other`; print ocf_local_nodename'
crm_node -n; crm_node -i; crm_node -q; crm_node --list | sort
crm_node -l -p | xargs -n1 | sort
$HA_SBIN_DIR/crm_node --partition | xargs -n1 | sort
attrd_updater -p -n private -U 1; attrd_updater --private --lifetime reboot --name private --query --node n1
$HA_SBIN_DIR/attrd_updater -S status -n public -v 2; attrd_updater --query -n public -N n1; attrd_updater -D -n public
/usr/sbin/attrd_updater -n direct -U green -d 5s; attrd_updater -Q -n direct
crm_attribute --type crm_config --name info -s own -v n1 -q; crm_attribute --type crm_config --name info --query -q
$HA_SBIN_DIR/crm_attribute -N n2 -l forever -n lasting -v 3; crm_attribute -N n2 -l forever -n lasting -G -q
crm_attribute -N n1 -z -n cpu -v 4; crm_attribute -N n1 -z -n cpu -G -q
/usr/sbin/crm_attribute -N n2 -l forever --name lasting --query
$HA_SBIN_DIR/crm_master --lifetime forever --quiet --update 5; crm_master --lifetime forever --quiet --get-value
/usr/sbin/crm_master -l forever -G -q
ocf_promotion_score -v 6; until ocf_promotion_score -G -q 2>/dev/null; do sleep 0.1; done
cibadmin -Q --xpath "//node_state[@crmd='online']" | grep -c '<node_state'
$HA_SBIN_DIR/crm_resource --resource pair --meta --get-parameter notify
crm_resource -r tools -z -p hv_memory -v 7 >/dev/null; crm_resource -Q -r tools -z -g hv_memory
crm_mon_no_validation -1 --output-as=xml | grep -c 'resource id="pair".* role="Promoted"'
crm_simulate -Ls | grep -c 'tools .* score on n2'
systemctl show --property After --property Wants pacemaker | grep -c resource-agents-deps.target
"""
# This agent records its environment for the first call of each kind. The resource `tools` also tries the uses.
AGENT = r"""#!/bin/bash
if [ $1 = meta-data ]; then
  echo '<resource-agent name="Record"><version>1.1</version><parameters>
    <parameter name="text" reloadable="1"><content type="string"/></parameter>
    <parameter name="path" unique="1"><content type="string"/></parameter></parameters>
    <actions><action name="reload-agent" timeout="20s"/></actions></resource-agent>'
  exit
fi
state=/run/$OCF_RESOURCE_INSTANCE.state
meta() { printenv OCF_RESKEY_CRM_meta_$1; }
call=$(echo $OCF_RESOURCE_INSTANCE $1 $(meta interval; meta notify_type; meta notify_operation))
[ -e "/srv/calls/$call" ] || cat /proc/$$/environ >"/srv/calls/$call"
if [ "$call" = "tools start" ]; then (
  . $OCF_ROOT/lib/heartbeat/ocf-shellfuncs
  while read -r line; do echo "# $line"; eval "$line" </dev/null; echo "exit code $?"; done
) </srv/uses >/srv/answers 2>&1; fi
case $1 in
  start | demote | migrate_from) echo 0 >$state ;;
  promote) echo 8 >$state ;;
  stop | migrate_to) rm -f $state ;;
  monitor) exit $(cat $state 2>/dev/null || echo 7) ;;
esac
"""
RESOURCES = """primitive moved ocf:test:Record meta allow-migrate=true own-attribute=value \
    op start timeout=41s op migrate_to timeout=42s op monitor interval=1s timeout=43s on-fail=restart OCF_CHECK_LEVEL=10
primitive changed ocf:test:Record params text=one path=/one
primitive tools ocf:test:Record op start timeout=300s meta target-role=Stopped
primitive pair ocf:test:Record op monitor interval=1s role=Promoted op monitor interval=2s role=Unpromoted
clone pair-clone pair meta promotable=true notify=true
primitive unique ocf:test:Record params text=one
clone unique-clone unique meta globally-unique=true clone-max=1
location first { moved changed tools unique-clone } 50: n1
"""
STEPS = (f"crm configure load update - <<END\n{RESOURCES}END",
         "crm_attribute --node n1 --name master-pair --update 10",
         "crm_resource --resource unique --set-parameter text --parameter-value two",
         "crm_resource --resource changed --set-parameter path --parameter-value /two",
         "crm_resource --resource moved --move --node n2",
         "crm_resource --resource tools --meta --delete-parameter target-role",
         "crm_attribute --name stop-all-resources --update true")


class Seen(typing.NamedTuple):
    calls: dict  # {node, resource and action: {variable: value}}
    answers: str  # to USES
    name: str  # of the node, according to the shell library on a host that has another name
    agents: str  # the text of Debian's agents and their libraries, without comments
    programs: set  # of the packages of Pacemaker and Corosync


def comparable(name, value):
    """The managers number the instances of an anonymous clone differently, and lists are sorted by these numbers."""
    if name == "OCF_RESKEY_CRM_meta_clone":
        return value.isdigit()
    return sorted(re.sub(r"pair:\d", "pair:N", value).split()) if "_meta_notify_" in name else value


def environment(pair, node, call):
    variables = (each.split("=", 1) for each in pair.at(node, f"cat '/srv/calls/{call}'").split("\0") if each)
    return {name: comparable(name, value) for name, value in variables}


def observe(manager):
    with Pair(manager, PACKAGES) as pair:
        pair.boot()
        pair.start_cluster()
        pair.at_all(NODES, f"{INSTALL} --no-install-recommends resource-agents resource-agents-paf; mkdir /srv/calls")
        for name in NODES:
            pair.shop.machine(name).write("/usr/lib/ocf/resource.d/test/Record", AGENT, "755")
            pair.shop.machine(name).write("/srv/uses", USES)
        for step in STEPS:
            pair.at("n1", f"{step}\ncrm_resource --wait")
        calls = {f"{name} {call}": environment(pair, name, call)
                 for name in NODES for call in pair.at(name, "ls /srv/calls").splitlines()}
        agents = pair.at("n1", r"grep -rIhv '^\s*#' /usr/lib/ocf/{lib,resource.d}/heartbeat | tr -cd '\n -~'")
        files = pair.at("n1", "dpkg --listfiles pacemaker pacemaker-cli-utils corosync || true")
        return Seen(calls, pair.at("n1", "cat /srv/answers"), pair.at("n1", "cat /srv/name"), agents,
                    set(re.findall(r"bin/(.+)", files)))


class AgentEnvironment(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.ours, cls.theirs = observe("systole"), observe("pacemaker")

    def test_agents_get_the_same_calls(self):
        self.assertEqual(sorted(self.ours.calls), sorted(self.theirs.calls))
        self.assertLessEqual({"start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from",
                              "reload-agent"}, {call.split()[2] for call in self.ours.calls})

    def test_each_call_has_the_same_variables(self):
        def common(variables):
            return {name: variables[name] for name in variables if not re.fullmatch(f"{OMITTED}|{DIFFERENT}", name)}
        for call in sorted(self.ours.calls.keys() & self.theirs.calls.keys()):
            with self.subTest(call):
                self.assertEqual(common(self.ours.calls[call]), common(self.theirs.calls[call]))

    def test_no_agent_reads_an_omitted_variable(self):
        self.assertEqual([match[0] for match in re.finditer(rf"\b({OMITTED})\b", self.theirs.agents)], [])

    def test_the_list_of_tools_is_complete(self):
        self.assertEqual(self.theirs.programs & set(re.findall(r"\w[\w-]*", self.theirs.agents)), TOOLS | MENTIONED)
        self.assertLessEqual(TOOLS, set(re.findall(r"\w+", USES)) | {"crm_mon"})  # by crm_mon_no_validation

    def test_shell_agents_find_the_name_of_the_node(self):
        # Under Pacemaker 2.1.5 the library cannot parse the output of pacemakerd, and uses the name of the host.
        self.assertEqual(self.ours.name, "n1\n")

    def test_the_tools_answer_alike(self):
        self.assertEqual(self.ours.answers, self.theirs.answers)
        self.assertEqual(re.findall(r"exit code (\d+)", self.ours.answers), ["0"] * USES.count("\n"),
                         self.ours.answers)


if __name__ == "__main__":
    PACKAGES = make_packages("deb", build_folder("build/release"))
    unittest.main(verbosity=2)
