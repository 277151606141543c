#!/usr/bin/env bash
# Erases the values of one key from all replicas of a compacted topic. The manual lists the other
# places to clear: docs/runbooks.md, "Erase a key or a time range".
set -euo pipefail
[ $# -eq 2 ] || { echo "usage: $0 TOPIC KEY" >&2; exit 2; }
topic=$1 key=$2

# The partitions that have a value for the key. Producers may have used different partitioners.
holders() {
  kq consume "$topic" --until-end -f '=%k{base64} %V %p\n' |
    awk -v key="=$(printf %s "$key" | base64 | tr -d '\n')" '$1 == key && $2 >= 0 { print $3 }' | sort -u
}

kq compact "$topic" --dry-run >/dev/null # fails if a replica is offline
partitions=$(holders)
for partition in $partitions; do kq produce "$topic" --partition "$partition" --key="$key" --tombstone; done
kq compact "$topic"
partitions=$(holders)
[ -z "$partitions" ] || { echo "the key was written again, in partition" $partitions >&2; exit 1; }
