# SPDX-License-Identifier: GPL-2.0-or-later
"""A stand-in for a cloud provider, which runs on the shop's switch. No machine can announce the address by ARP or
receive packets for it, until it has asked the API. The API has the meta-data of EC2, and /aws answers the arguments of
the command `aws`.

usage: provider.py ADDRESS MACHINE_ADDRESS=PORT…"""
import http.server
import subprocess
import sys

ADDRESS, PORTS = sys.argv[1], dict(each.split("=") for each in sys.argv[2:])


def assign(port):
    """The router answers ARP requests for the address, and forwards its packets."""
    Api.owner = port
    asks_as_itself = "".join(f"iifname {name} arp operation request arp saddr ip {ADDRESS} arp daddr ip != {ADDRESS} "
                             f"arp saddr ip set {address}; " for address, name in PORTS.items())
    subprocess.run(["nft", "-f", "-"], text=True, check=True, input=f"""add table bridge cloud
        delete table bridge cloud
        table bridge cloud {{
            chain in {{ type filter hook prerouting priority 0; {asks_as_itself} arp saddr ip {ADDRESS} drop; }}
        }}""")
    subprocess.run(["ip", "route", "flush", ADDRESS], check=True)
    subprocess.run(["sysctl", "-qw", f"net.ipv4.conf.br0.proxy_arp_pvlan={int(bool(port))}"], check=True)
    via = [address for address, name in PORTS.items() if name == port]
    if via:
        subprocess.run(["ip", "route", "add", ADDRESS, "via", via[0]], check=True)


class Api(http.server.BaseHTTPRequestHandler):
    owner = None

    def answer(self):
        caller = PORTS[self.client_address[0]]
        words = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        text = caller
        if "unassign" in words:
            if Api.owner == caller:
                assign(None)
        elif "assign" in words:
            assign(caller)
        elif "describe-instances" in words:
            text = ADDRESS if Api.owner == caller else ""
        self.send_response(200)
        self.end_headers()
        self.wfile.write(text.encode())

    do_GET = do_PUT = do_POST = answer

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    subprocess.run(["ip", "address", "add", "169.254.169.254/32", "dev", "lo"], check=True)
    subprocess.run(["sysctl", "-qw", "net.ipv4.conf.br0.send_redirects=0",
                    "net.ipv4.conf.all.send_redirects=0"], check=True)
    assign(None)
    server = http.server.HTTPServer(("", 80), Api)
    print("ready", flush=True)
    server.serve_forever()
