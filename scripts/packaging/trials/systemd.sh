# The deb's units under systemd itself, in an emulated machine without a network. Takes minutes; amd64 only.

needs qemu-system-x86 e2fsprogs
debian_root
cd "$work"
# This kernel reads ext4 on NVMe without modules.
quietly apt-get download "$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2 }')"
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x --wildcards './boot/vmlinuz-*'
quietly chroot root dpkg -i /kq.deb
cat >root/etc/systemd/system/trial.service <<'UNIT'
[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
User=root
ExecStart=sh -c 'sh /opt/trials/in_machine.sh >/dev/ttyS0 2>&1'
UNIT
quietly mke2fs -t ext4 -d root disk 3G
quietly timeout 1500 qemu-system-x86_64 -cpu max -m 1536 -nic none -display none -no-reboot -serial file:console \
  -drive file=disk,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=1 -kernel boot/vmlinuz-* \
  -append 'root=/dev/nvme0n1 rootwait rw panic=-1 init=/lib/systemd/systemd systemd.unit=trial.service'
counted cat console
