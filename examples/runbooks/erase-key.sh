#!/usr/bin/env bash
# Erases the records of one key from all replicas of a topic. Exits with 4 if the topic has no record
# with the key. The manual lists the other places to clear: docs/operate/runbooks.md, "Erase a key or
# a time range".
set -euo pipefail
[ $# -eq 2 ] && [ -n "$2" ] || { echo "usage: $0 TOPIC KEY" >&2; exit 2; }

matches=$(kq topic erase "$1" --key="$2" --yes -o ndjson)
grep -qE '"(records|keptTombstones)":[1-9]' <<<"$matches" ||
  { echo "$1 has no record with this key: check its spelling and encoding" >&2; exit 4; }
