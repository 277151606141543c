#!/usr/bin/env bash
# Erases the values of one key from all replicas of a compacted topic. Exits with 4 if the topic has
# no record with the key. The manual lists the other places to clear: docs/operate/runbooks.md, "Erase a key
# or a time range".
set -euo pipefail
[ $# -eq 2 ] && [ -n "$2" ] || { echo "usage: $0 TOPIC KEY" >&2; exit 2; }
topic=$1 key=$2

# Prints the value size (-1 for a tombstone) and the partition of each record with the key, also if it was aborted.
records() {
  kq consume "$topic" --until-end --isolation-level read_uncommitted -f '=%k{base64} %V %p\n' |
    awk -v key="=$(printf %s "$key" | base64 | tr -d '\n')" '$1 == key { print $2, $3 }'
}
# Producers may have used different partitioners, so several partitions can have a value.
partitions_with_value() { awk '$1 >= 0 { print $2 }' | sort -u; }

kq compact "$topic" --dry-run >/dev/null # fails if a replica is offline, or the topic is not compacted
found=$(records)
for partition in $(partitions_with_value <<<"$found"); do
  kq produce "$topic" --partition "$partition" --key="$key" --tombstone
done
# Also without a new tombstone: a follower can have records that its leader has already removed.
kq compact "$topic"
[ -n "$found" ] || { echo "$topic has no record with this key: check its spelling and encoding" >&2; exit 4; }
partitions=$(records | partitions_with_value)
[ -z "$partitions" ] || { echo "the key was written again, in partition" $partitions >&2; exit 1; }
