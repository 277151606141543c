#!/usr/bin/env bash
# Replaces node OLD, which may be dead, with the running node NEW, and waits until the cluster is healthy.
# Stop OLD afterwards.
set -euo pipefail
[ $# -eq 2 ] || { [ $# -eq 4 ] && [ "$3" = --throttle ]; } || { echo "usage: $0 OLD NEW [--throttle RATE]" >&2; exit 2; }
old=$1 new=$2
shift 2
[ "$old" != "$new" ] || { echo "OLD and NEW are the same broker" >&2; exit 2; }

offline=$(kq topic describe --unavailable -o name)
[ -z "$offline" ] || { echo "partitions without a leader cannot be moved, in:" $offline >&2; exit 1; }
kq broker replace "$old" "$new" "$@"
kq wait cluster --healthy --ensemble --for 10m
