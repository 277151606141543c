# The emulated machine of scripts/packaging/emulated. A part calls unpack_guest, adds its files to the folder guest, and calls
# make_disk and boot.

make_disk() {
  needs qemu-system-x86 e2fsprogs openssh-client
  ssh-keygen -q -t ed25519 -N '' -C guest -f key
  install -D key.pub guest/root/.ssh/authorized_keys
  echo "guest $(cat guest/etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
  echo 'UsePAM no' >guest/etc/ssh/sshd_config.d/kq.conf
  printf '127.0.0.1 localhost\n10.0.2.15 guest\n' >guest/etc/hosts
  echo 'nameserver 10.0.2.15' >guest/etc/resolv.conf
  cp "$here/init" guest/
  cp "$here/containerd.toml" guest/etc/containerd/config.toml
  cp guest/boot/vmlinuz-* vmlinuz
  quietly mke2fs -t ext4 -d guest disk 8G
  rm -rf guest
}

# boot [QEMU_OPTION…]: $qemu is then its process. The loopback ports $port+1 to $port+3 lead to the same ports of the guest.
boot() {
  local network=user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:$port-:22 each
  for each in $(seq $((port + 1)) $((port + 3))); do network+=,hostfwd=tcp:127.0.0.1:$each-:$each; done
  rm -f console.log ssh.sock
  # Without KVM: inside some virtual machines, qemu accepts /dev/kvm and the guest never boots.
  qemu-system-x86_64 -accel tcg,tb-size=1024 -cpu Westmere,+rdrand -m 3072 -display none -no-reboot -serial file:console.log \
    -nic "$network" -drive file=disk,format=raw,if=none,id=disk,cache=unsafe -device nvme,drive=disk,serial=1 "$@" -kernel vmlinuz \
    -append 'root=/dev/nvme0n1 rootwait rw init=/init panic=-1 console=ttyS0 quiet mitigations=off norandmaps tsc=reliable no_timer_check cryptomgr.notests' \
    2>qemu.log &
  qemu=$!
  await "the guest to boot" "$qemu" grep 'guest is up' console.log
  # All commands share one connection, because a handshake takes seconds.
  ssh -F /dev/null -M -N -S ssh.sock -i key -o IdentityAgent=none -o BatchMode=yes -o KexAlgorithms=curve25519-sha256 \
    -o UserKnownHostsFile=known_hosts -o HostKeyAlias=guest -p "$port" root@127.0.0.1 2>ssh.log &
  await "the connection to the guest" $! test -S ssh.sock
}

# guest [SSH_OPTION…] COMMAND: runs a shell command in the guest.
guest() { bounded ssh -F /dev/null -S ssh.sock -o ProxyCommand=false root@127.0.0.1 "$@"; }

# daemon NAME READY_TEXT COMMAND: starts a server in the guest, and waits until it logs the text.
daemon() {
  guest ": >/var/log/guest/$1; $3 >>/var/log/guest/$1 2>&1 </dev/null &
    until grep -q '$2' /var/log/guest/$1; do kill -0 \$! || exit; sleep 3; done" || { fail "$1 does not start"; return 1; }
}

start_containerd() { daemon containerd 'successfully booted' containerd; }

patient_kcat='kcat -E -m 300 -X socket.timeout.ms=300000 -X broker.address.family=v4'

# produce BROKER FIRST LAST: kcat in the guest writes these numbers to the topic orders.
produce() { quietly guest "seq $2 $3 | $patient_kcat -b $1 -P -t orders -X enable.idempotence=true"; }

# expect_records NAME BROKER LAST: the topic orders holds exactly the numbers from 1 to LAST.
expect_records() {
  expect "$1" "$(seq "$3" | xargs)" \
    "$(guest "$patient_kcat -b $2 -C -e -q -t orders -X check.crcs=true" 2>kcat.log | xargs)"
}
