#!/usr/bin/env bash
# Replaces node OLD, which may be dead, with the running node NEW, and waits until the cluster is healthy.
# A dead OLD is removed from the cluster if possible. A running OLD is only drained: remove it before you stop it.
set -euo pipefail
[ $# -eq 2 ] || { [ $# -eq 4 ] && [ "$3" = --throttle ]; } || { echo "usage: $0 OLD NEW [--throttle RATE]" >&2; exit 2; }
old=$1 new=$2
shift 2
[ "$old" != "$new" ] || { echo "OLD and NEW are the same broker" >&2; exit 2; }

# A killed broker counts as running until its session expires.
deadline=$((SECONDS + 30))
while [ $SECONDS -lt $deadline ] && kq broker list -o json | grep 'not responding' >/dev/null; do sleep 1; done
offline=$(kq topic describe --unavailable -o name)
[ -z "$offline" ] || { echo "partitions without a leader cannot be moved, in:" $offline >&2; exit 1; }
# Fails unless NEW is running. The plan that it prints is not the plan of the replacement.
problem=$(kq broker add "$new" --dry-run 2>&1 >/dev/null) || { status=$?; echo "$problem" >&2; exit $status; }
brokers=$(kq broker list -o csv)
# An offline broker has no address.
is_dead() {
  awk -F, -v old="$old" 'BEGIN { split(old, ids, ",") } NR > 1 && $2 != "" { for (i in ids) if (ids[i] + 0 == $1) exit 1 }' <<<"$brokers"
}
# Apache Kafka and earlier releases would reject a caller's own removal of the voter after kq broker replace.
remembers_removals() { kq config get broker "${new%%,*}" --all -o name | grep -x removed.brokers >/dev/null; }
# Exit code 3 means that OLD cannot be removed yet, as when the quorum needs it. It can still be drained.
may_remove() {
  problem=$(kq broker replace "$old" "$new" --dry-run 2>&1 >/dev/null) || [ $? -ne 3 ] || { echo "${problem%; nothing was changed}" >&2; return 1; }
}
if is_dead && remembers_removals && may_remove; then
  kq broker replace "$old" "$new" "$@"
else
  kq broker drain "$old" "$@"
  kq broker add "$new" "$@"
  echo "node $old is only drained; before you stop it for good, take it out of the cluster with kq broker remove $old" >&2
fi
kq wait cluster --healthy --ensemble --for 10m
