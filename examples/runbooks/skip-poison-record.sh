#!/usr/bin/env bash
# Moves a stopped consumer group past the next record of one partition. Prints that record;
# kq produce -i ndjson sends it again.
set -euo pipefail
[ $# -eq 2 ] || { echo "usage: $0 GROUP TOPIC:PARTITION" >&2; exit 2; }
group=$1 partition=$2
[[ $partition =~ :[0-9]+$ ]] || { echo "expected one partition, such as orders:0" >&2; exit 2; }

kq wait group "$group" --empty --for 1m
committed=$(kq offset export "$group" --topic "$partition" | cut -d, -f3)
# After a transaction marker or compaction, the next record has a higher offset.
offset=$(kq consume "$partition" --from-offset "$committed" --until-end -n 1 -f '%o')
[ -n "$offset" ] || { echo "$group has no record left in $partition" >&2; exit 1; }
kq consume "$partition" --from-offset "$offset" --until-end -n 1 -o ndjson
kq offset seek "$group" "$partition" $((offset + 1)) --execute >&2
