#!/usr/bin/env bash
# Makes a stopped consumer group read a topic again from a time, such as 2024-05-01T12:00Z or -2h.
# Prints the old offsets; kq offset import restores them.
set -euo pipefail
[ $# -eq 3 ] || { echo "usage: $0 GROUP TOPIC TIME" >&2; exit 2; }
group=$1 topic=$2 time=$3

kq wait group "$group" --empty --for 1m
kq offset export "$group" --topic "$topic"
# The dry run fails if any partition cannot be reset, so that none is.
skipping=$(kq offset reset "$group" --topic "$topic" --to-datetime "$time" --dry-run -o csv |
  awk -F, 'NR > 1 && $(NF - 2) > 0 { print $(NF - 5) }') # the columns difference and partition
[ -z "$skipping" ] || { echo "$group has not read up to $time, and would skip records in partition" $skipping >&2; exit 3; }
kq offset reset "$group" --topic "$topic" --to-datetime "$time" --execute >&2
