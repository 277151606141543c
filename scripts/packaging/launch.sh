# How every package starts kq, once $deno and $program are known.
flags=
if [ "${1:-} ${2:-}" = "coordinator start" ]; then
  # It stands beside others for months: it gives memory back rather than keep it for the next burst. Not less than 8 MB
  # for what is new, though: requests under way would be taken for old, and all znodes looked through again and again.
  flags=--v8-flags=--max-semi-space-size=8,--heap-growing-percent=50
  export MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=65536 MALLOC_TRIM_THRESHOLD_=1048576
fi
export DENO_NO_UPDATE_CHECK=1
exec "$deno" run $flags --quiet --no-prompt --no-config --no-lock --no-remote --no-npm -A "$program" "$@"
