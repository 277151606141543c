# A member waits at the end of a partition in which its group has not committed.
broker localhost:9092 group.initial.rebalance.delay.ms=0
kq topic create quiet --partitions 2 -o name && seq 5 | kq produce quiet --partition 1
kq offset seek notifier quiet:0 0 --execute >&2
set -m; "$DENO" run -qA --cached-only --config "${ROOT}deno.json" member_at_end.js quiet notifier </dev/null >member.log 2>&1 & echo $! >member.pid; set +m; eventually assigned cat member.log
kq wait group notifier --lag 0 --for 15s
kq group list --lag -o csv | cut -d, -f1,7
kill "$(<member.pid)"
