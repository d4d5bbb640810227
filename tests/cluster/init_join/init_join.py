#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Creates a cluster: `systole init` on the first machine, `invite` and `join` for each further one, until the daemons
see each other. Also tests mistakes that an administrator can make. The machines are namespaces with their own network,
disk and name.

usage: init_join.py BUILD_FOLDER [unittest's arguments]"""
import os
import shutil
import unittest

from harness.cases import PATIENCE, Invitation, MachineTest
from harness.machines import CONF, KEY
from harness.programs import build_folder
from harness.waiting import wait_until

FIRST = "etc/systole/first-cib.xml"


class Founding(MachineTest):
    build, prefix = build_folder(), "fo"

    def init(self, *more):
        return self.run_at("n1", "systole", "init", "--name", "shop", "--address", "10.77.0.1", *more)

    def join(self, node, line, *more):
        return self.run_at(node, *line, *more)

    def assert_untouched(self, node):
        """Checks that the node has no configuration file, not even an incomplete one."""
        self.assertEqual(os.listdir(self.rig.disk(node, "etc/systole")), [])


class FromNothing(Founding):
    count = 3

    def test_init_and_join_create_two_nodes_and_a_witness(self):
        code, said = self.init("--deadtime", "3000")
        self.assertEqual(code, 0, said)
        invitation = Invitation(self, "n1")
        *command, token = invitation.line
        code, said = self.run_at("n2", *command, "--address", "10.77.0.2", "-", data=token + "\n")
        self.assertEqual(code, 0, said)
        self.assertIn("node 'n2' of cluster 'shop'", said)
        self.assertEqual(invitation.end()[0], 0)
        for path in (CONF, KEY, FIRST):
            self.assertEqual(self.file("n1", path), self.file("n2", path), path)
        for node in ("n1", "n2"):
            code, said = self.run_at(node, "systole", "verify")
            self.assertEqual(code, 0, said)
            self.assertEqual(self.rig.disk(node, KEY).stat().st_mode & 0o7777, 0o400)
            self.assertEqual(sorted(os.listdir(self.rig.disk(node, "etc/systole"))),
                             ["authkey", "cluster.conf", "first-cib.xml"])
            self.start_crmd(node)
        for node in ("n1", "n2"):
            self.wait_to_see(node, ("n1", "n2"))
            _, cib = self.run_at(node, "cibadmin", "--query", "--scope", "crm_config")
            self.assertIn('name="stonith-enabled" value="false"', cib)
        invitation = Invitation(self, "n1", "--witness")
        code, said = self.join("n3", invitation.line)
        self.assertEqual(code, 0, said)
        self.assertIn("a witness: it votes", said)
        code, said = invitation.end()
        self.assertEqual(code, 0, said)
        self.assertIn("from none to witness", said)
        self.assertIn("copy /etc/systole/cluster.conf to each of them: n2 (10.77.0.2)", said)
        self.assertIn("it changes mode (none becomes witness)", said)
        self.assertIn("Then run 'systemctl restart systole' and 'systole wait' on one node after the other", said)
        self.assertIn("witness: yes", self.file("n3", CONF))
        for node in ("n1", "n2"):
            self.stop_crmd(node)
        shutil.copy2(self.rig.disk("n1", CONF), self.rig.disk("n2", CONF))
        for node in ("n1", "n2", "n3"):
            self.start_crmd(node)
        for node in ("n1", "n2", "n3"):
            self.wait_to_see(node, ("n1", "n2", "n3"))
        self.assertNotIn(self.file("n1", KEY).split()[-1], self.file("n3", KEY), "the witness has the nodes' key")
        code, said = self.run_at("n3", "cibadmin", "--delete", "--xpath", "//cluster_property_set")
        self.assertEqual(code, 77, said)
        self.assertIn("this machine is a witness", said)


class WithoutRestart(Founding):
    count = 3

    def test_a_third_node_joins_without_disturbing_the_running_two(self):
        self.assertEqual(self.init("--mode", "majority", "--deadtime", "3000")[0], 0)
        conf = self.rig.disk("n1", CONF)
        conf.write_text(conf.read_text().replace("to_syslog: yes", "to_stderr: yes"))
        self.assertEqual(self.join("n2", Invitation(self, "n1").line)[0], 0)
        for node in ("n1", "n2"):
            self.start_crmd(node)
        for node in ("n1", "n2"):
            self.wait_to_see(node, ("n1", "n2"))
        pids = {node: self.run_at(node, "cat", "/run/systole/crmd.pid")[1] for node in ("n1", "n2")}
        invitation = Invitation(self, "n1")
        self.assertEqual(self.join("n3", invitation.line)[0], 0)
        code, said = invitation.end()
        self.assertEqual(code, 0, said)
        self.assertIn("crmd on this node knows it already", said)
        self.assertIn("copy /etc/systole/cluster.conf to each of them: n2 (10.77.0.2)", said)
        self.assertIn("Then run 'systole reload'", said)
        shutil.copy2(self.rig.disk("n1", CONF), self.rig.disk("n2", CONF))
        code, said = self.run_at("n2", "systole", "reload")
        self.assertEqual(code, 0, said)
        self.assertIn("node 'n3' (nodeid 3) is new", said)
        self.start_crmd("n3")
        for node in ("n1", "n2", "n3"):
            self.wait_to_see(node, ("n1", "n2", "n3"))
        for node, pid in pids.items():
            self.assertEqual(self.run_at(node, "cat", "/run/systole/crmd.pid")[1], pid)
            self.assertNotRegex(self.file(node, "var/log/crmd.log"), r"node n\d is lost")
        _, cib = self.run_at("n1", "cibadmin", "--query", "--scope", "nodes")
        self.assertIn('uname="n3"', cib)

    def test_reload_rejects_broken_files_and_changes_that_need_a_restart(self):
        self.assertEqual(self.init("--mode", "majority")[0], 0)
        self.start_crmd("n1")
        self.wait_to_see("n1", ("n1",))
        conf = self.rig.disk("n1", CONF)
        sound = conf.read_text()
        conf.write_text(sound.replace("cluster_name: shop", "cluster_name: other"))
        code, said = self.run_at("n1", "systole", "reload")
        self.assertEqual(code, 64, said)
        self.assertIn("it changes cluster_name. Restart crmd on one node after the other; nothing was changed", said)
        conf.write_text(sound + "nonsense {\n")
        code, said = self.run_at("n1", "systole", "reload")
        self.assertEqual(code, 64, said)
        self.assertIn("nothing was changed", said)
        conf.write_text(sound)
        code, said = self.run_at("n1", "systole", "reload")
        self.assertEqual(code, 0, said)
        self.assertIn("have not changed", said)
        conf.write_text(sound.replace("to_syslog: yes", "to_stderr: yes"))
        self.run_at("n1", "sh", "-c", "kill -HUP $(cat /run/systole/crmd.pid)")
        wait_until(lambda: "the section 'logging' changed" in self.file("n1", "var/log/crmd.log"),
                   PATIENCE, "the signal to be logged as the changed file says")
        self.assertTrue(self.sees_all("n1", ("n1",)))


class GoesWrong(Founding):
    def setUp(self):
        super().setUp()
        code, said = self.init()
        self.assertEqual(code, 0, said)

    def test_a_second_init_touches_nothing(self):
        before = self.file("n1", CONF)
        code, said = self.init()
        self.assertEqual(code, 1, said)
        self.assertIn("this machine belongs to a cluster already. It has /etc/systole/cluster.conf, ", said)
        self.assertEqual(self.file("n1", CONF), before)

    def test_an_empty_configuration_is_called_empty_by_daemon_and_tools(self):
        self.start_crmd("n1")
        self.wait_to_see("n1", ("n1",))
        self.rig.disk("n1", CONF).write_text("")
        said = f"/{CONF} is empty"
        self.assertIn(said, self.run_at("n1", "systole", "status")[1])
        self.stop_crmd("n1")
        for command, code in ((("crmd",), 78), (("systole", "verify"), 64), (("systole", "status"), 102)):
            with self.subTest(command=command):
                done = self.run_at("n1", *command)
                self.assertIn(said, done[1])
                self.assertEqual(done[0], code)

    def test_an_address_that_this_machine_does_not_have(self):
        code, said = self.run_at("n2", "systole", "init", "--name", "shop", "--address", "10.77.0.1")
        self.assertEqual(code, 64, said)
        self.assertIn("available: ", said)
        self.assertIn("10.77.0.2", said)
        self.assert_untouched("n2")

    def test_wrong_tokens_are_refused_and_the_invitation_continues(self):
        invitation = Invitation(self, "n1")
        *command, token = invitation.line
        flipped = token[:-1] + ("0" if token[-1] != "0" else "2")
        code, said = self.join("n2", [*command, flipped])
        self.assertEqual(code, 64, said)
        for _ in range(4):
            code, said = self.join("n2", [*command, "10.77.0.1/0000-0000-0000-0000-0000-0000-0" + CHECK_OF_ZERO])
            self.assertEqual(code, 1, said)
            self.assertIn("does not know this token", said)
        self.assert_untouched("n2")
        self.assertEqual(self.join("n2", invitation.line)[0], 0)
        code, said = invitation.end()
        self.assertEqual(code, 0, said)
        self.assertIn("10.77.0.2: it uses another token", said)

    def test_an_invitation_ends_by_itself(self):
        code, said = Invitation(self, "n1", "--wait", "1").end()
        self.assertEqual(code, 124, said)
        self.assertIn("within 1s", said)

    def test_a_port_in_use_is_said(self):
        first = Invitation(self, "n1")
        code, said = Invitation(self, "n1").end()
        self.assertEqual(code, 1, said)
        self.assertIn("another 'systole invite'", said)
        self.assertEqual(self.join("n2", first.line)[0], 0)

    def test_noise_and_cut_conversations_do_not_end_the_invitation(self):
        invitation = Invitation(self, "n1")
        for noise in ("GET / HTTP/1.0\r\n\r\n", "SYSJOIN\x01half"):
            self.rig.at("n2", "bash", "-c", "printf %s \"$1\" > /dev/tcp/10.77.0.1/5408", "-", noise)
        code, said = self.join("n2", invitation.line)
        self.assertEqual(code, 0, said)

    def test_name_conflicts_are_refused_and_the_token_stays_valid(self):
        invitation = Invitation(self, "n1")
        before = self.file("n1", CONF)
        code, said = self.join("n2", invitation.line, "--name", "n1")
        self.assertEqual(code, 1, said)
        self.assertIn("already lists a node 'n1'", said)
        self.assert_untouched("n2")
        self.assertEqual(self.file("n1", CONF), before)
        self.assertEqual(self.join("n2", invitation.line)[0], 0)

    def test_with_existing_cluster_files_join_is_refused(self):
        invitation = Invitation(self, "n1")
        for path in (CONF, "var/lib/systole/cib.xml"):
            self.rig.disk("n2", path).write_text("mine")
            code, said = self.join("n2", invitation.line)
            self.assertEqual(code, 1, said)
            self.assertEqual(self.file("n2", path), "mine")
            self.rig.disk("n2", path).unlink()
        self.rig.disk("n2", KEY).write_text("mine")
        code, said = self.join("n2", invitation.line)
        self.assertEqual(code, 1, said)
        self.assertEqual(os.listdir(self.rig.disk("n2", "etc/systole")), ["authkey"])
        self.assertNotIn("n2", self.file("n1", CONF), "the inviting node must not add n2")
        self.rig.disk("n2", KEY).unlink()
        self.assertEqual(self.join("n2", invitation.line)[0], 0)

    def test_a_node_of_another_cluster_joins_after_following_the_advice(self):
        self.assertEqual(self.run_at("n2", "systole", "init", "--name", "mill", "--address", "10.77.0.2")[0], 0)
        self.start_crmd("n2")
        self.wait_to_see("n2", ("n2",))
        self.rig.disk("n2", "var/lib/systole/cib-1.xml").touch()  # an earlier configuration, which crmd would take
        invitation = Invitation(self, "n1")
        code, said = self.join("n2", invitation.line)
        self.assertEqual(code, 1, said)
        for left in (CONF, KEY, FIRST, "var/lib/systole/term", "var/lib/systole/cib*"):
            self.assertIn(f"/{left}", said)
        self.assertIn("a running crmd", said)
        stop, *clear = [line.strip() for line in said.splitlines() if line.startswith("  ")]
        self.assertIn("systole", stop)
        self.stop_crmd("n2")  # there is neither systemd nor the init script
        for command in clear:
            code, said = self.run_at("n2", "sh", "-c", command)
            self.assertEqual(code, 0, said)
        code, said = self.join("n2", invitation.line)
        self.assertEqual(code, 0, said)
        self.assertEqual(self.file("n1", KEY), self.file("n2", KEY))
        for node in ("n1", "n2"):
            self.start_crmd(node)
        for node in ("n1", "n2"):
            self.wait_to_see(node, ("n1", "n2"))

    def test_a_running_daemon_without_files_is_found(self):
        self.start_crmd("n1")
        self.wait_to_see("n1", ("n1",))
        for folder in ("etc/systole", "var/lib/systole"):
            self.run_at("n1", "sh", "-c", f"rm -r /{folder}/*")
        code, said = self.init()
        self.assertEqual(code, 1, said)
        self.assertIn("a running crmd", said)

    def test_a_machine_that_lost_its_disk_rejoins_under_its_name(self):
        first = Invitation(self, "n1")
        self.assertEqual(self.join("n2", first.line)[0], 0)
        self.assertEqual(first.end()[0], 0)  # until then, it has the port
        before = self.file("n1", CONF)
        for path in (CONF, KEY, FIRST):
            self.rig.disk("n2", path).unlink()
        code, said = Invitation(self, "n1", "--again", "n3").end()
        self.assertEqual(code, 1, said)
        again = Invitation(self, "n1", "--again", "n2").line
        code, said = self.join("n2", again, "--name", "other")
        self.assertIn("only for node 'n2'", said)
        self.assertEqual(self.join("n2", again)[0], 0)
        self.assertEqual(self.file("n1", CONF), before)
        self.assertEqual(self.file("n2", CONF), before)

    def test_a_third_node_needs_another_mode(self):
        self.assertEqual(self.join("n2", Invitation(self, "n1").line)[0], 0)
        code, said = Invitation(self, "n1").end()
        self.assertEqual(code, 1, said)
        self.assertIn("config set mode=majority", said)


def check_of(token):
    """Returns the check digits for these 16 bytes, to make a wrong token with correct check digits."""
    import hashlib
    digest = hashlib.blake2b(token, digest_size=16).digest()
    number = int.from_bytes(token + digest[:2], "big") >> 4
    alphabet = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
    return "".join(alphabet[number >> 5 * i & 31] for i in (2, 1, 0))


CHECK_OF_ZERO = check_of(bytes(16))

if __name__ == "__main__":
    unittest.main(verbosity=2)
