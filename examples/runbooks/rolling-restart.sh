#!/usr/bin/env bash
# Restarts one broker at a time, the controller last. COMMAND gets the broker id as its last
# argument, and must not return before the old process has stopped.
set -euo pipefail
[ $# -ge 1 ] || { echo "usage: $0 COMMAND..." >&2; exit 2; }

# Fails if the cluster is unhealthy, or if a restart would make a partition unavailable.
order=$(kq cluster restart-order -o name)
for id in $order; do
  "$@" "$id"
  kq wait cluster --brokers $(($(wc -w <<<"$order"))) --healthy --for 10m
done
kq election preferred
