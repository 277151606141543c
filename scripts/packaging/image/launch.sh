# Health checks leave orphans, which process 1 has to reap.
[ $$ != 1 ] || exec /usr/bin/tini -- "$0" "$@"
# Without a cache that it can write to, Deno scans and compiles the program at each start.
if [ "${DENO_DIR:-}" = /cache ]; then
  if [ ! -w /cache ] && mkdir -p -m 700 "/tmp/kq-cache-$UID" 2>/dev/null && [ -O "/tmp/kq-cache-$UID" ]; then DENO_DIR=/tmp/kq-cache-$UID; fi
  for kq_seed in /usr/lib/kq/cache/*; do
    [ -e "$DENO_DIR/${kq_seed##*/}" ] || { cp "$kq_seed" "$DENO_DIR/new-$$" && mv -n "$DENO_DIR/new-$$" "$DENO_DIR/${kq_seed##*/}"; } 2>/dev/null
  done
fi
