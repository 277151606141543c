#!/usr/bin/env bash
# Moves a stopped consumer group past the next record of one partition. Prints that record;
# kq produce -i ndjson sends it again. The consumers' isolation.level is needed only if that record
# belongs to an aborted or open transaction.
set -euo pipefail
[ $# -eq 2 ] || [ $# -eq 3 ] || { echo "usage: $0 GROUP TOPIC:PARTITION [read_committed|read_uncommitted]" >&2; exit 2; }
group=$1 partition=$2
[[ $partition =~ :[0-9]+$ ]] || { echo "expected one partition, such as orders:0" >&2; exit 2; }

kq wait group "$group" --empty --for 1m
committed=$(kq offset export "$group" --topic "$partition" | cut -d, -f3)
earliest=$(kq offset reset "$group" --topic "$partition" --to-earliest --dry-run --export | cut -d, -f3)
if [ "$committed" -lt "$earliest" ]; then
  echo "offset $committed of $partition is already deleted; to resume at $earliest, use kq offset reset --to-earliest" >&2
  exit 3
fi
# After a transaction marker or compaction, the next record has a higher offset.
next_offset() { kq consume "$partition" --from-offset "$committed" --until-end -n 1 -f '%o' --isolation-level "$@"; }
offset=$(next_offset "${3-read_uncommitted}")
[ -n "$offset" ] || { echo "$group has no record left in $partition" >&2; exit 1; }
if [ $# -eq 2 ]; then
  visible=$(next_offset read_committed --allow-partial)
  if [ "$visible" != "$offset" ]; then
    echo "read_committed consumers do not get offset $offset: add the group's isolation.level, read_committed or read_uncommitted" >&2
    exit 3
  fi
fi
kq consume "$partition" --from-offset "$offset" --until-end -n 1 -o ndjson --isolation-level "${3-read_uncommitted}"
kq offset seek "$group" "$partition" $((offset + 1)) --execute >&2
