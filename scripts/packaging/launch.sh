# How every package starts kq, once $kq_deno and $kq_program are known.
# Commands that kq runs for its caller get the caller's values back: see core/platform/host/deno/caller_env.ts. For the
# same reason, the launchers' own variables start with kq_.
kq_save() { eval "export KQ_CALLER_$1=\"\${$1+=\$$1}\""; }
kq_hide() { for kq_name; do if eval "[ -n \"\${$kq_name+set}\" ]"; then kq_save "$kq_name" && unset "$kq_name"; fi; done; }
kq_runs_application() {
  while [ $# -gt 2 ]; do case $1 in --*=* | -[!-]?*) shift ;; -*) shift 2 ;; *) break ;; esac; done
  [ "${1:-} ${2:-}" = "streams run" ]
}
# These are meant for the caller's own programs. They would stop kq, add to its output, or let another program control it.
kq_hide DENO_AUDIT_PERMISSIONS DENO_AUTH_TOKENS DENO_CONNECTED DENO_LOG DENO_LOG_LAZY_LOAD DENO_PERMISSION_BROKER_PATH \
  DENO_STARTUP_PHASES DENO_TOKIO_GLOBAL_QUEUE_INTERVAL DENO_TOKIO_MAX_IO_EVENTS_PER_TICK DENO_TOKIO_METRICS \
  DENO_TRACE_PERMISSIONS DENO_UNSTABLE_CONTROL_SOCK DENO_UNSTABLE_CRON_SOCK
if kq_runs_application "$@"; then
  # The application shares kq's process, and keeps its preloads.
  case ${NODE_OPTIONS:-} in *--inspect*)
    kq_save NODE_OPTIONS
    NODE_OPTIONS=$(printf ' %s' "$NODE_OPTIONS" | sed 's/ "\{0,1\}--inspect[^ ]*//g')
    ;;
  esac
else
  kq_hide NODE_OPTIONS NODE_CHANNEL_FD NODE_UNIQUE_ID DENO_COMPAT DENO_CONDITIONS DENO_EXTRA_STDIO_FDS
  [ -z "$kq_program" ] || kq_hide DENO_COVERAGE_DIR
fi
# scripts/kq starts the source itself.
[ -n "$kq_program" ] || return 0
if [ ! -e /lib64/ld-linux-x86-64.so.2 ] && [ ! -e /lib/ld-linux-aarch64.so.1 ] && [ "$kq_deno" != "${KQ_DENO:-}" ] &&
  { [ -e /lib/ld-musl-x86_64.so.1 ] || [ -e /lib/ld-musl-aarch64.so.1 ]; }; then
  kq_problem="this system has musl, as Alpine does, and kq's runtime needs glibc; use a system or an image with glibc, such as Debian"
fi
[ -z "${kq_problem:-}" ] || { echo "kq: $kq_problem" >&2; exit 1; }
# Called through a link such as kafka-topics.sh, it runs that script.
case ${0##*/} in kafka-* | zookeeper-* | zkServer* | zkCli*) set -- "$0" "$@" ;; esac
for kq_name in DENO_V8_FLAGS DENO_TOKIO_EVENT_INTERVAL DENO_NO_UPDATE_CHECK; do kq_save $kq_name; done
# One set of V8 flags for all commands, because `deno compile` allows no more; launch_settings.ts reads this line. Little outlives a
# request, so a small young generation is enough, and helper threads of the collector cost more than they save. The memory
# reducer would drop the object shapes of requests after a few idle seconds, and all optimized code of the request path with
# them. The request path is many small functions, so it gains from more inlining.
export DENO_V8_FLAGS="--no-parallel-scavenge,--max-semi-space-size=8,--heap-growing-percent=50,--no-memory-reducer,--invocation-count-for-maglev=100,--max-inlined-bytecode-size=900,--max-inlined-bytecode-size-cumulative=3000${DENO_V8_FLAGS:+,$DENO_V8_FLAGS}"
# To let other connections go first, a busy server spins the event loop until it has polled the sockets twice. By default,
# Deno polls in every 61st round.
case ${DENO_TOKIO_EVENT_INTERVAL:-0} in 0* | *[!0-9]* | ??????????*) export DENO_TOKIO_EVENT_INTERVAL=5 ;; esac
export DENO_NO_UPDATE_CHECK=1
exec "$kq_deno" run --quiet --no-prompt --no-config --no-lock --no-remote --no-npm -A "$kq_program" "$@"
