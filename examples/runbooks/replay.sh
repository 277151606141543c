#!/usr/bin/env bash
# Makes a stopped consumer group read a topic again from a time, such as 2024-05-01T12:00Z or -2h.
# Prints the old offsets; kq offset import restores them.
set -euo pipefail
[ $# -eq 3 ] || { echo "usage: $0 GROUP TOPIC TIME" >&2; exit 2; }
group=$1 topic=$2 time=$3

kq wait group "$group" --empty --for 1m
kq offset export "$group" --topic "$topic"
# Prints the partition, and its new and old offset. It fails if any partition cannot be reset, so that none is.
plan() {
  kq offset reset "$group" --topic "$topic" "$@" --dry-run -o csv |
    awk -F, 'NR > 1 { print $(NF - 5), $(NF - 3), $(NF - 4) }'
}
earliest=$(plan --to-earliest)
wanted=$(plan --to-datetime "$time")
# Without a committed offset, all records of a partition count as unread.
ranges=$(awk 'NR == FNR { unread[$1] = NF > 2 && $3 > $2 ? $3 : $2; next } $2 > unread[$1] { print $1 ":" unread[$1] ":" $2 }' \
  <(echo "$earliest") <(echo "$wanted"))
# Offsets that hold only transaction markers may be skipped.
skipping=
for range in $ranges; do
  IFS=: read -r partition from to <<<"$range"
  first=$(kq consume "$topic:$partition" --from-offset "$from" --to-offset "$to" -n 1 -o name --isolation-level read_uncommitted)
  [ -z "$first" ] || skipping+=" $partition"
done
[ -z "$skipping" ] || { echo "$group has not read up to $time, and would skip records in partition" $skipping >&2; exit 3; }
kq offset reset "$group" --topic "$topic" --to-datetime "$time" --execute >&2
