# SPDX-License-Identifier: GPL-2.0-or-later
"""A small guest for a pair's libvirt: Debian's kernel, and BusyBox with a web server that stores numbers on the shared
disk. QEMU emulates its processor, so the test needs no KVM."""
import subprocess

from harness.system.packages import INSTALL
from harness.system.pair import NODES, SHARED_DISK
from harness.system.shop import ADDRESS

INIT = f"""#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t devtmpfs dev /dev
mount -t proc proc /proc
modprobe -a virtio_pci virtio_blk virtio_net
mount -t ext4 /dev/vda /data
cat /proc/sys/kernel/random/boot_id >/www/boot
ip link set eth0 up
ip address add {ADDRESS}/24 dev eth0
exec httpd -f -h /www
"""
NUMBERS = r"""#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
[ -n "$QUERY_STRING" ] || exec cat /data/numbers
echo "$QUERY_STRING" >>/data/numbers && sync && echo stored
"""
BUILD = f"""{INSTALL} --no-install-recommends busybox-static
cd /tmp
apt-get download $(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')
dpkg-deb --extract linux-image-*.deb kernel
mkdir -p /guest/{{bin,data,dev,proc}}
cp /bin/busybox /guest/bin
(cd kernel; find . -name '*virtio*.ko*' -o -name '*failover.ko*' | xargs cp --parents -t /guest)
busybox depmod -b /guest $(ls /guest/lib/modules)
cp kernel/boot/vmlinuz-* /shop/vmlinuz
(cd /guest; find . | busybox cpio -o -H newc) >/shop/initrd
"""
DOMAIN = f"""<domain type='qemu'>
  <name>guest</name>
  <uuid>5f0c1b1e-7a55-4d0b-9d6e-0a1400640001</uuid>
  <memory unit='MiB'>192</memory>
  <os>
    <type arch='x86_64'>hvm</type>
    <kernel>/srv/vmlinuz</kernel><initrd>/srv/initrd</initrd><cmdline>quiet console=ttyS0</cmdline>
  </os>
  <features><acpi/></features>
  <devices>
    <disk type='block'>
      <driver name='qemu' type='raw' cache='none'/><source dev='{SHARED_DISK}'/><target dev='vda' bus='virtio'/>
    </disk>
    <interface type='bridge'>
      <mac address='52:54:00:14:00:64'/><source bridge='br0'/><model type='virtio'/><driver name='qemu'/>
    </interface>
    <serial type='file'><source path='/var/log/guest.log'/></serial>
  </devices>
</domain>
"""
# The nodes are namespaces: they cannot confine QEMU, and they share the UUID of the host's firmware.
FILES = {"/etc/libvirt/qemu.conf": 'security_driver = "none"\nnamespaces = []\ncgroup_controllers = []\n'
                                   'remember_owner = 0\nmax_core = 0\n',
         "/etc/libvirt/libvirtd.conf": 'host_uuid_source = "machine-id"\n',
         "/etc/dpkg/dpkg.cfg.d/keep": "force-confold\n",
         "/etc/tmpfiles.d/tun.conf": "c /dev/net/tun 0666 root root - 10:200\n",
         "/etc/libvirt/guest.xml": DOMAIN,
         "/root/.ssh/config": "StrictHostKeyChecking accept-new\n"}
BRIDGE = r"""ifdown eth0
sed -i -e 's/eth0/br0/' -e '$a\    pre-up ip link add br0 type bridge && ip link set eth0 master br0 up' \
    /etc/network/interfaces
ifup br0
"""


def prepare(pair):
    """Gives the nodes what docs/tutorials/recipe-virtual-machine.md requires."""
    web = pair.shop.machine("web")
    web.write("/guest/init", INIT, "755")
    web.write("/guest/www/cgi-bin/numbers", NUMBERS, "755")
    pair.at("web", BUILD)
    pair.add_shared_disk()
    for name in NODES:
        machine = pair.shop.machine(name)
        for path, text in FILES.items():
            machine.write(path, text)
        for file in ("vmlinuz", "initrd"):
            with open(pair.shop.client / file, "rb") as source:
                subprocess.run(machine.command("dd", f"of=/srv/{file}", "status=none"), stdin=source, check=True)
    keys = pair.at_all(NODES, f"""{BRIDGE}
        systemd-tmpfiles --create tun.conf
        ({INSTALL} --no-install-recommends openssh-server e2fsprogs) >&2
        ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
        cat .ssh/id_ed25519.pub""")
    for name in NODES:
        pair.shop.machine(name).write("/root/.ssh/authorized_keys", "".join(keys))
    pair.at("n1", f"mkfs.ext4 -q {SHARED_DISK}")
