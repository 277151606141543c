# What systemd.sh does inside the emulated machine.
. /opt/trials/shared.sh
kind=systemd work=/tmp results=/tmp/results
trap 'expect "the script exits with 0" 0 $?; cat "$results"; ! grep -q "1 failed" "$results" || journalctl -u "kq*" -n 60 --no-pager' EXIT
shown() { systemctl show kq --value -p "$1"; }
# becomes PROPERTY VALUE NAME
becomes() {
  for _ in $(seq 200); do
    [ "$(shown "$1")" != "$2" ] || break
    sleep 3
  done
  expect "$3" "$2" "$(shown "$1")"
}

printf 'zookeeper.connect=127.0.0.1:2181\nbroker.id=1\n' >>/etc/kq/server.properties
systemctl start kq 2>/dev/null
journalctl --sync
expect "without its ensemble a broker ends with 7" 1 "$(journalctl -u kq | grep -c -m 1 "status=7")"
becomes NRestarts 1 "a broker whose ensemble is away is tried again"
succeeds "the coordinator says that it is ready" systemctl start kq-coordinator
becomes ActiveState active "the broker says that it is ready"
expect "its status tells where" 1 "$(shown StatusText | grep -c 'ready on PLAINTEXT://127.0.0.1:9092')"
fed=$(shown WatchdogTimestampMonotonic)
echo a | quietly kq produce orders --timeout 2m
sleep 45
expect "the watchdog hears of it" 1 $(($(shown WatchdogTimestampMonotonic) > fed))

restarts=$(shown NRestarts)
kill -9 "$(shown MainPID)"
becomes NRestarts $((restarts + 1)) "a broker that was killed is started again"
expect "records stay" a "$(output kq consume orders -s earliest --until-end --timeout 3m 2>/dev/null)"
systemctl stop kq
expect "it stops cleanly" success "$(shown Result)"

echo num.partitions=many >>/etc/kq/server.properties
systemctl start kq 2>/dev/null
expect "a wrong configuration is not tried again" "failed 2" "$(shown ActiveState) $(shown ExecMainStatus)"
succeeds "it can be removed" dpkg --remove kq
expect "removing it stops the servers" inactive "$(systemctl is-active kq-coordinator)"
