#!/usr/bin/env bash
# Gives a SCRAM user a new random password, and saves it in FILE. Open connections stay; new ones
# need the new password. FILE.new stays only if the outcome is unknown: then run this again.
set -euo pipefail
[ $# -eq 2 ] || { echo "usage: $0 USER FILE" >&2; exit 2; }
user=$1 file=$2
[ -n "$file" ] && [ ! -d "$file" ] || { echo "FILE must name a file, got \"$file\"" >&2; exit 2; }

error=$(kq user rotate "$user" --dry-run 2>&1) || { code=$?; echo "$error" >&2; exit $code; }
umask 077
# Written first, so that no failure can lose a password that is in effect.
is_new=
if [ ! -s "$file.new" ]; then
  is_new=1
  # The copy keeps the owner and group, so that the application can still read the file.
  if [ -e "$file" ]; then cp -p "$file" "$file.tmp"; chmod u+w,o= "$file.tmp"; fi
  head -c 24 /dev/urandom | base64 | tr '+/' '._' >"$file.tmp"
  mv "$file.tmp" "$file.new"
fi
{ error=$(kq user rotate "$user" --password-file "$file.new" 2>&1 >&3); } 3>&1 || {
  code=$?
  echo "$error" >&2
  if [ -n "$is_new" ] && grep -qi authoriz <<<"$error"; then rm "$file.new"; exit $code; fi
  echo "the password in $file.new may be in effect: run this again" >&2
  exit $code
}
mv "$file.new" "$file"
