# SPDX-License-Identifier: GPL-2.0-or-later
"""What happens to the primary's node. Each event is a context manager: its body runs when the event is over, and its
exit brings the node back."""
import contextlib
import pathlib
import signal
import subprocess
import time

from harness.clients.systems import TIMEOUT
from harness.rig import start_time
from harness.waiting import Failure, wait_until

SLOW_SHUTDOWN = 15  # s


@contextlib.contextmanager
def switchover(cluster, node):
    target = cluster.other(node)
    cluster.move(node, target)
    wait_until(lambda: cluster.primary() == target, TIMEOUT, f"{target} to become the primary", 0.2, cluster.summary)
    yield
    cluster.move_is_over(target)


@contextlib.contextmanager
def standby(cluster, node):
    cluster.standby(node)
    cluster.await_shutdown(node)
    yield
    cluster.end_standby(node)


@contextlib.contextmanager
def stop(cluster, node):
    cluster.stop_service(node)
    yield
    cluster.start_service(node)


@contextlib.contextmanager
def reboot(cluster, node):
    cluster.stop_service(node)
    with power_off(cluster, node):
        yield


@contextlib.contextmanager
def kill(cluster, node):
    pid = cluster.server(node)
    cluster.rig.signal(pid, signal.SIGKILL)
    wait_until(lambda: start_time(pid) is None, TIMEOUT, f"the server on {node} to exit")
    yield
    cluster.recover_server(node)


@contextlib.contextmanager
def power_off(cluster, node):
    cluster.rig.poweroff(node)
    yield
    cluster.boot(node)


@contextlib.contextmanager
def power_loss(cluster, node):
    machines = sorted(cluster.rig.nodes(), key=lambda each: each != node)
    for action in (cluster.rig.unplug, cluster.rig.poweroff):
        for machine in machines:
            action(machine)
    cluster.boot_all()
    yield


def slow(event):
    """Returns the event for a server that closes its connections at once but exits late, as with much to flush."""
    @contextlib.contextmanager
    def slowed(cluster, node):
        pid, begin = cluster.server(node), time.monotonic()
        with subprocess.Popen(["strace", "-qq", "-o", "/dev/null", "-p", str(pid), "-e",
                               f"inject=exit_group:delay_enter={SLOW_SHUTDOWN}s"]) as tracer:
            try:
                wait_until(lambda: f"TracerPid:\t{tracer.pid}\n" in pathlib.Path(f"/proc/{pid}/status").read_text(),
                           TIMEOUT, "strace to attach to the server")
                with event(cluster, node):
                    if time.monotonic() - begin < SLOW_SHUTDOWN:
                        raise Failure(f"the server on {node} has exited in less than {SLOW_SHUTDOWN} s")
                    yield
            finally:
                tracer.kill()

    return slowed


MOVES = {"switchover": switchover, "standby": standby, "stop": stop, "reboot": reboot}
SLOW_MOVES = {f"slow-{name}": slow(MOVES[name]) for name in ("standby", "stop", "reboot")}
FAULTS = {"kill": kill, "power-off": power_off, "power-loss": power_loss}
EVENTS = MOVES | SLOW_MOVES | FAULTS
