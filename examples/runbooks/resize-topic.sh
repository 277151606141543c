#!/usr/bin/env bash
# Sets the replication factor and the partition count of a topic, and waits for the new replicas.
# More partitions change which partition a key goes to; copy-topic.sh keeps each key together.
set -euo pipefail
[ $# -eq 3 ] && [[ $2 =~ ^[0-9]+$ ]] || { echo "usage: $0 TOPIC PARTITIONS REPLICATION_FACTOR" >&2; exit 2; }
topic=$1 partitions=$2 factor=$3

kq wait topic "$topic" --for 10s
current=$(kq topic list "$topic" --internal -o csv | tail -n 1 | cut -d, -f2)
[ "$partitions" -ge "$current" ] || { echo "$topic has $current partitions, which cannot be reduced" >&2; exit 1; }
policy=$(kq config get topic "$topic" cleanup.policy -o ndjson | cut -d'"' -f8)
if [ "$partitions" -gt "$current" ] && [[ $policy == *compact* ]]; then
  echo "$topic is compacted, and a key's old values would stay in its old partition: use copy-topic.sh" >&2
  exit 3
fi

# A plan skips the partitions that are being reassigned.
moving=$(kq reassign status --allow-hidden -o name)
if grep -qxF -- "$topic" <<<"$moving"; then echo "$topic is being reassigned: see kq reassign status" >&2; exit 3; fi
# --topics takes a regular expression, and pay.v1 must not match pay-v1.
plan=$(kq reassign plan --topics "${topic//./[.]}" --replication-factor "$factor")
kq reassign execute - <<<"$plan"
# Last, because it cannot be undone.
if [ "$partitions" -gt "$current" ]; then kq topic alter "$topic" --partitions "$partitions"; fi
kq wait topic "$topic" --partitions "$partitions" --for 1m
