# The deb's units under systemd itself, in an emulated machine without a network. Takes minutes; amd64 only.

needs qemu-system-x86 e2fsprogs iproute2
debian_root
cd "$work"
# This kernel reads ext4 on NVMe without modules.
quietly apt-get download "$(apt-cache depends linux-image-cloud-amd64 | awk '/Depends: linux-image/ { print $2 }')"
dpkg-deb --fsys-tarfile linux-image-*.deb | tar -x --wildcards './boot/vmlinuz-*'
quietly chroot root dpkg -i /kq.deb
# The first start reads the whole program, which takes minutes under emulation.
for cache in /var/cache/kq /var/cache/kq-coordinator /root/.cache/deno; do
  quietly $apart sh -c "$enter" root chroot root env DENO_DIR=$cache kq version
done
cat >root/etc/systemd/system/trial.service <<'UNIT'
[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
User=root
ExecStart=sh -c 'sh /opt/trials/in_machine.sh >/dev/ttyS0 2>&1'
UNIT
quietly mke2fs -t ext4 -d root disk 3G
quietly timeout 3000 qemu-system-x86_64 -cpu Westmere,+rdrand -m 1536 -nic none -display none -no-reboot -serial file:console \
  -drive file=disk,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=1 -kernel boot/vmlinuz-* \
  -append 'root=/dev/nvme0n1 rootwait rw panic=-1 init=/lib/systemd/systemd systemd.unit=trial.service systemd.default_timeout_start_sec=900'
counted cat console
