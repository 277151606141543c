#!/usr/bin/env bash
# Copies the committed records of a topic to a new topic, and compares both. Stop the producers
# first. Further arguments, such as -p 12 -r 3 -c cleanup.policy=compact, go to kq topic create.
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: $0 SOURCE TARGET [FLAG...]" >&2; exit 2; }
source=$1 target=$2
shift 2

records() { kq consume "$@" --until-end --isolation-level read_committed; }
digest() { records "$1" -f '%k{base64} %V %v{base64} %h{%k{base64}=%v{base64},}\n' | LC_ALL=C sort | cksum; }

before=$(digest "$source")
kq topic create "$target" "$@"
records "$source" -o ndjson | kq produce "$target" -i ndjson --partitioner key
after=$(digest "$target")
[ "$before" = "$after" ] || { echo "$target differs from $source: were its producers running?" >&2; exit 1; }
echo "copied and verified"
