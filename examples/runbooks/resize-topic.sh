#!/usr/bin/env bash
# Sets the replication factor and the partition count of a topic, and waits for the new replicas.
# More partitions change which partition a key goes to; copy-topic.sh keeps each key together.
set -euo pipefail
[ $# -eq 3 ] || { echo "usage: $0 TOPIC PARTITIONS REPLICATION_FACTOR" >&2; exit 2; }
topic=$1 partitions=$2 factor=$3

kq wait topic "$topic" --for 10s
current=$(kq topic list "$topic" -o csv | tail -n 1 | cut -d, -f2)
[ "$partitions" -ge "$current" ] || { echo "$topic has $current partitions, which cannot be reduced" >&2; exit 1; }
if [ "$partitions" -gt "$current" ]; then kq topic alter "$topic" --partitions "$partitions"; fi
kq wait topic "$topic" --partitions "$partitions" --for 1m
kq reassign plan --topics "$topic" --replication-factor "$factor" | kq reassign execute -
