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
# That check starts a process, so it is repeated only after a file has changed.
is_unchanged() { for kq_file in @FILES@; do [ -s "$1/$kq_file" ] && [ "$1/checked" -nt "$1/$kq_file" ] || return; done; }
if [ -n "${KQ_CACHE:-}" ]; then kq_cache=$KQ_CACHE
elif [ -n "${XDG_CACHE_HOME:-}" ]; then kq_cache=$XDG_CACHE_HOME/kq
elif [ -n "${HOME:-}" ] && kq_cache=$HOME/.cache/kq && make_folder "$kq_cache" && [ -w "$kq_cache" ] && is_trusted "$kq_cache"; then :
else
  kq_cache=${TMPDIR:-/tmp}/kq-$(id -u)
  make_folder "$kq_cache" || :
  [ ! -L "$kq_cache" ] || fail "the cache $kq_cache is a link, which another user may have created; name your own cache in KQ_CACHE"
fi
kq_home=$kq_cache/@ID@
for kq_folder in "$kq_cache" "$kq_home"; do
  make_folder "$kq_folder" || fail "cannot create the cache $kq_cache; name a writable one in KQ_CACHE"
  is_trusted "$kq_folder" || fail "the cache $kq_folder belongs to another user; name your own in KQ_CACHE"
done
[ ! -L "$kq_home" ] || fail "the cache $kq_home is a link, which another user may have created; name your own cache in KQ_CACHE"
kq_deno=$kq_home/deno kq_program=$kq_home/kq.js
if is_unchanged "$kq_home"; then :
elif is_complete "$kq_home"; then touch "$kq_home/checked" 2>/dev/null || :
else
  kq_work=$(mktemp -d "$kq_home/unpack.XXXXXX" 2>/dev/null) || fail "cannot write to the cache $kq_cache; name a writable one in KQ_CACHE"
  trap 'rm -rf "$kq_work"' EXIT
  trap 'exit 1' HUP INT TERM
  payload() { tail -n +@LINES@ "$0"; }
  unpack() { payload | { gzip -dc || : >"$kq_work/failed"; } | tar -xmof - -C "$kq_work"; }
  if ! kq_errors=$(unpack 2>&1) || [ -e "$kq_work/failed" ] || ! is_complete "$kq_work"; then
    command -v gzip >/dev/null && command -v tar >/dev/null || fail "the first run needs gzip and tar in the PATH"
    { payload | gzip -t; } 2>/dev/null || fail "$0 is incomplete or corrupt; copy it again"
    fail "cannot unpack into $kq_cache ($(echo "$kq_errors" | head -n 1)); free some space, or name another folder in KQ_CACHE"
  fi
  # Each file is on the disk before it gets its name, so neither a power cut nor another first start finds half of it.
  # If another start has finished meanwhile, its files stay: a process whose executable was replaced cannot start itself.
  sync "$kq_work"/* && { is_complete "$kq_home" || mv -f "$kq_work"/* "$kq_home"; } && is_complete "$kq_home" || fail "cannot unpack into $kq_home; remove that folder"
  rm -rf "$kq_work"
  trap - EXIT HUP INT TERM
  # Deno's first look at the program takes memory that a server would keep.
  sh "$0" --version </dev/null >/dev/null 2>&1 || :
fi
[ -x "$kq_deno" ] || { chmod u+x "$kq_deno" 2>/dev/null && [ -x "$kq_deno" ]; } ||
  fail "cannot run programs in the cache $kq_cache, which is probably mounted with noexec; name another folder in KQ_CACHE"
export KQ_CALLER_DENO_DIR="${DENO_DIR+=$DENO_DIR}" DENO_DIR="$kq_home/dir"
