# The README's job, and the life of a log: retention, compaction, deletion, Ctrl-C and a kill.

fast=(--override log.retention.check.interval.ms=500 --override log.initial.task.delay.ms=0 --override log.cleaner.backoff.ms=500
  --override log.segment.delete.delay.ms=0)
start_broker "${fast[@]}"
quietly kq topic create orders
printf 'a\r\nb\r\nc\r\n' | quietly kq produce orders
expect "produce" "a b c" "$(records orders | xargs)"
expect "consume" c "$(output kq consume orders --from-offset 2 --until-end --group billing)"
prints "offset reset" 'billing +orders +0 +3 +0' kq offset reset billing --topic orders --to-earliest --execute
prints "the lock" 'another process holds it' kq broker start --override listeners=PLAINTEXT://127.0.0.1:9192
prints "a reserved name" 'Windows reserves "con"' kq topic create con.events

seq 200000 >numbers
quietly kq topic create numbers expiring compacted --config segment.bytes=1048576
quietly kq topic alter expiring --config retention.ms=1 --yes
quietly kq topic alter compacted --config cleanup.policy=compact --yes
quietly kq produce numbers 'D:\my broker\numbers' -z zstd --timeout 60s
for topic in expiring compacted; do quietly kcat -b 127.0.0.1:9092 -P -t $topic -k key -l numbers; done
has_lost_its_first() { [ "$(records "$1" -c 1 && echo read)" != $'1\nread' ]; }
succeeds "retention" eventually test ! -e kq-data/expiring-0/00000000000000000000.log
succeeds "compaction" eventually has_lost_its_first compacted
expect "compaction keeps the last record" 200000 "$(records compacted | tail -n 1)"
# Python opens a file without letting others rename it, as many editors do.
echo old | quietly kq produce held
segment=kq-data/held-0/00000000000000000000.log
in_console holder win python -c "file = open('$segment'); open('holding', 'w'); input()"
eventually test -e holding
# The broker may stop before the command has read the setting back.
kq topic alter held --config retention.ms=1 --yes >log 2>&1 || :
succeeds "a sharing violation" eventually grep -a 'close.*the.*programs' broker.log
kill -9 $(pids_of 'python\.exe')
ctrl_c broker >/dev/null
start_broker "${fast[@]}"
succeeds "retention continues after a restart" eventually test ! -e $segment
quietly kq topic delete orders --yes
quietly kq topic undelete orders
expect "undelete" "a b c" "$(records orders | xargs)"
expect "Ctrl-C" 130 "$(ctrl_c broker)"
succeeds "a clean shutdown" test -e kq-data/.kafka_cleanshutdown
succeeds "log verify" kq log verify 'kq-data\numbers-0\'

start_broker --override 'log.dirs=D:\my broker\kq-data' --override listeners=PLAINTEXT://:9092 \
  --override advertised.listeners=PLAINTEXT://127.0.0.1:9092
succeeds "IPv6" kcat -b '[::1]:9092' -L
echo d | quietly kcat -b 127.0.0.1:9092 -P -t orders
end_programs
start_broker
expect "the records after a kill" "a b c d" "$(records orders | xargs)"
expect "all records" "$(cksum <numbers)" "$(records numbers | cksum)"
