#!/usr/bin/env bash
# Copies the committed records of a topic to a new topic, and compares both. Stop the producers
# first. The partition count, replication factor and settings are those of the source, unless -p, -r
# or -c sets them. --where copies only the matching records.
# Keys follow the partitioner of the source's producers; --partitioner names it if kq cannot tell.
set -euo pipefail
usage() { echo "usage: $0 SOURCE TARGET [-p N] [-r N] [-c KEY=VALUE]... [--where CONDITION] [--partitioner NAME]" >&2; exit 2; }
[ $# -ge 2 ] || usage
source=$1 target=$2 shape=(--repartition) read_source=("$1") partitioner=
shift 2
while [ $# -gt 0 ]; do
  [ -n "${2:-}" ] || usage
  case $1 in
    -p) shape+=(--partitions "$2") ;;
    -r | -c) shape+=("$1" "$2") ;;
    --where) read_source+=(--where "$2") ;;
    --partitioner) partitioner=$2 ;;
    *) usage ;;
  esac
  shift 2
done

records() { kq consume "$@" --until-end; }
digest() { records "$@" -f '%k{base64} %V %v{base64} %h{%k{base64}=%v{base64},}\n' | LC_ALL=C sort | cksum; }

# Fails if a partition is offline, or if a transaction stays open.
records "$source" --from-offset latest >/dev/null
# Fails if the target exists.
kq topic create "$target" -r 1 --dry-run >/dev/null

# Exit code 3 means that the keys do not reveal their partitioner. The error lists those that are possible, Java's first.
if [ -z "$partitioner" ]; then
  status=0
  error=$(kq topic copy "$source" "$target" "${shape[@]}" --dry-run 2>&1 >/dev/null) || status=$?
  if [ $status = 3 ]; then
    pattern='kq topic copy: (.*); pass --partitioner [^:]*: (([a-z0-9_]+) \([^)]*\))'
    [[ $error =~ $pattern ]] || { echo "$error" >&2; exit 3; }
    partitioner=${BASH_REMATCH[3]}
    echo "warning: ${BASH_REMATCH[1]}; using ${BASH_REMATCH[2]}; for other producers, delete $target and pass --partitioner" >&2
  fi
fi

# --require-checks fails if timestamps cannot decide which value of a compacted topic's key is the newest.
kq topic copy "${read_source[@]}" "$target" "${shape[@]}" --yes --require-checks ${partitioner:+--partitioner "$partitioner"} >/dev/null
# The source is read again, to find records that were written during the copy.
copied=$(digest "$target")
expected=$(digest "${read_source[@]}")
[ "$copied" = "$expected" ] || { echo "$target differs from $source: were its producers running?" >&2; exit 1; }
echo "copied and verified"
