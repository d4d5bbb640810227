# SPDX-License-Identifier: GPL-2.0-or-later
"""The interface to the cluster software of a node. Each software has its own subclass."""
import os
import signal

from harness.waiting import Failure, wait_until

# setsid -f, so that the daemon outlives the command that starts it, and does not keep its pipes open.
START = "setsid -f /opt/systole/start </dev/null >>/var/log/console.log 2>&1"


class Driver:
    name = mode = quorum = ""
    node_count = 2
    daemon = ""    # the program that sends the heartbeats
    guardian = ""  # the program that acts if the daemon hangs, if there is one

    def missing(self):
        """Returns why the software cannot run here, or None."""
        return None

    def version(self):
        raise NotImplementedError

    # -- setup -----------------------------------------------------------------------------------------------------
    def stage(self, field):
        """Copies programs into field.stage, which the nodes see as /opt/systole."""

    def mounts(self):
        """Returns shell commands that a node runs at its start."""
        return ""

    def start_script(self):
        """Returns a script that starts the software on a node, unless it is running."""
        raise NotImplementedError

    def write_settings(self, field, node, number, key):
        raise NotImplementedError

    def refusal(self, field):
        """Returns why the software refuses its settings, or None."""
        return None

    def configure(self, field):
        """Configures the cluster. Called when all nodes run."""

    # -- usage -----------------------------------------------------------------------------------------------------
    def start(self, field, node):
        field.at(node, "sh", "-c", START)

    def stop(self, field, node):
        """Stops the software cleanly."""
        self.signal(field, node, self.daemon, signal.SIGTERM)
        wait_until(lambda: not self.runs(field, node), 30, f"{self.daemon} to end on {node}")

    def reexec(self, field, node):
        """Restarts the daemon while its resources keep running. Returns False if the software cannot do that."""
        return False

    def settled(self, field):
        """Returns whether the software reports all nodes as members and no pending actions."""
        raise NotImplementedError

    def leader(self, field):
        """Returns the leader, or None if the software has none."""
        return None

    def move_address(self, field, node):
        """Moves the address without leaving a constraint behind. Only needed for software with a leader."""
        raise NotImplementedError

    def poke(self, field, node):
        """Makes a node write to its disk."""

    # -- processes -------------------------------------------------------------------------------------------------
    def pids(self, field, node, program):
        found = []
        for pid in field.rig.node_pids(node):
            try:
                path = os.readlink(f"/proc/{pid}/exe").removesuffix(" (deleted)")
            except OSError:
                continue
            if program and os.path.basename(path) == program:
                found.append(pid)
        return found

    def runs(self, field, node):
        return bool(self.pids(field, node, self.daemon))

    def has_guardian(self, field):
        """Returns whether a guardian runs on every node that can own the address."""
        return bool(self.guardian) and all(self.pids(field, n, self.guardian) for n in ("n1", "n2"))

    def signal(self, field, node, program, number):
        pids = self.pids(field, node, program)
        if not pids:
            raise Failure(f"there is no process '{program}' on {node}")
        for pid in pids:
            field.rig.signal(pid, number)

    def kill_daemon(self, field, node):
        self.signal(field, node, self.daemon, signal.SIGKILL)

    def pause_daemon(self, field, node):
        self.signal(field, node, self.daemon, signal.SIGSTOP)

    def resume_daemon(self, field, node):
        self.signal(field, node, self.daemon, signal.SIGCONT)

    def kill_guardian(self, field, node):
        self.signal(field, node, self.guardian, signal.SIGKILL)

    def pause_guardian(self, field, node):
        self.signal(field, node, self.guardian, signal.SIGSTOP)

    def resume_guardian(self, field, node):
        self.signal(field, node, self.guardian, signal.SIGCONT)
