#!/bin/sh
# kq: this header, then a gzipped tar of Deno and the program. Unpacks once into a cache of the user's; removing
# that cache is always safe. KQ_CACHE names it (default: kq in XDG_CACHE_HOME or ~/.cache, else in TMPDIR).
set -eu
fail() { echo "kq: $*" >&2; exit 1; }
make_folder() { [ -d "$1" ] || (umask 077 && mkdir -p "$1") 2>/dev/null; }
# The cache holds what will be run, so it must belong to this user or to root.
is_trusted() { [ -O "$1" ] || [ -n "$(find -H "$1" -prune -user 0)" ]; }
# A cleaner of old files may have removed some.
is_complete() { case $(cd "$1" 2>/dev/null && exec wc -c @FILES@ 2>/dev/null) in *"@BYTES@ "*) ;; *) false ;; esac; }
if [ -n "${KQ_CACHE:-}" ]; then cache=$KQ_CACHE
elif [ -n "${XDG_CACHE_HOME:-}" ]; then cache=$XDG_CACHE_HOME/kq
elif [ -n "${HOME:-}" ] && cache=$HOME/.cache/kq && make_folder "$cache" && [ -w "$cache" ] && is_trusted "$cache"; then :
else
  cache=${TMPDIR:-/tmp}/kq-$(id -u)
  make_folder "$cache" || :
  [ ! -L "$cache" ] || fail "the cache $cache is a link, which another user may have created; name your own cache in KQ_CACHE"
fi
home=$cache/@ID@
for kq_folder in "$cache" "$home"; do
  make_folder "$kq_folder" || fail "cannot create the cache $cache; name a writable one in KQ_CACHE"
  is_trusted "$kq_folder" || fail "the cache $kq_folder belongs to another user; name your own in KQ_CACHE"
done
[ ! -L "$home" ] || fail "the cache $home is a link, which another user may have created; name your own cache in KQ_CACHE"
deno=$home/deno program=$home/kq.js
if ! is_complete "$home"; then
  work=$(mktemp -d "$home/unpack.XXXXXX" 2>/dev/null) || fail "cannot write to the cache $cache; name a writable one in KQ_CACHE"
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  payload() { tail -n +@LINES@ "$0"; }
  unpack() { payload | { gzip -dc || : >"$work/failed"; } | tar -xmof - -C "$work"; }
  if ! errors=$(unpack 2>&1) || [ -e "$work/failed" ] || ! is_complete "$work"; then
    command -v gzip >/dev/null && command -v tar >/dev/null || fail "the first run needs gzip and tar in the PATH"
    { payload | gzip -t; } 2>/dev/null || fail "$0 is incomplete or corrupt; copy it again"
    fail "cannot unpack into $cache ($(echo "$errors" | head -n 1)); free some space, or name another folder in KQ_CACHE"
  fi
  # Each file is on the disk before it gets its name, so neither a power cut nor another first start finds half of it.
  # If another start has finished meanwhile, its files stay: a process whose executable was replaced cannot start itself.
  sync "$work"/* && { is_complete "$home" || mv -f "$work"/* "$home"; } && is_complete "$home" || fail "cannot unpack into $home; remove that folder"
  rm -rf "$work"
  trap - EXIT HUP INT TERM
  # Deno's first look at the program takes 120 MB, which a server would keep.
  sh "$0" --version </dev/null >/dev/null 2>&1 || :
fi
[ -x "$deno" ] || { chmod u+x "$deno" 2>/dev/null && [ -x "$deno" ]; } ||
  fail "cannot run programs in the cache $cache, which is probably mounted with noexec; name another folder in KQ_CACHE"
export DENO_DIR="$home/dir"
