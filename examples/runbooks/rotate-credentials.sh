#!/usr/bin/env bash
# Gives a SCRAM user a new random password, and saves it in FILE. Open connections stay; new ones
# need the new password. If this fails, the password may be the old one or that in FILE.new.
set -euo pipefail
[ $# -eq 2 ] || { echo "usage: $0 USER FILE" >&2; exit 2; }
user=$1 file=$2

umask 077
# Written first, so that no failure can lose a password that is in effect.
[ -s "$file.new" ] || head -c 24 /dev/urandom | base64 | tr '+/' '._' >"$file.new"
kq user rotate "$user" --password-file "$file.new"
mv "$file.new" "$file"
