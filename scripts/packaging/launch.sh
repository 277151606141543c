# How every package starts kq, once $kq_deno and $kq_program are known.
# Called through a link such as kafka-topics.sh, it runs that script.
case ${0##*/} in kafka-* | zookeeper-* | zkServer*) set -- "${0##*/}" "$@" ;; esac
# Commands that kq runs for its caller get the caller's values back: see core/platform/host/deno/caller_env.ts. For the
# same reason, the launchers' own variables start with kq_.
export KQ_CALLER_DENO_V8_FLAGS="${DENO_V8_FLAGS+=$DENO_V8_FLAGS}" \
  KQ_CALLER_DENO_TOKIO_EVENT_INTERVAL="${DENO_TOKIO_EVENT_INTERVAL+=$DENO_TOKIO_EVENT_INTERVAL}" \
  KQ_CALLER_DENO_NO_UPDATE_CHECK="${DENO_NO_UPDATE_CHECK+=$DENO_NO_UPDATE_CHECK}"
# One set of V8 flags for all commands, because `deno compile` allows no more; build.ts reads this line. Little outlives a
# request, so a small young generation is enough, and helper threads of the collector cost more than they save. The memory
# reducer would drop the object shapes of requests after a few idle seconds, and all optimized code of the request path with
# them. The request path is many small functions, so it gains from more inlining.
export DENO_V8_FLAGS="--no-parallel-scavenge,--max-semi-space-size=8,--heap-growing-percent=50,--no-memory-reducer,--invocation-count-for-maglev=100,--max-inlined-bytecode-size=900,--max-inlined-bytecode-size-cumulative=3000${DENO_V8_FLAGS:+,$DENO_V8_FLAGS}"
# To let other connections go first, a busy server spins the event loop until it has polled the sockets twice. By default,
# Deno polls in every 61st round.
export DENO_TOKIO_EVENT_INTERVAL="${DENO_TOKIO_EVENT_INTERVAL:-5}"
# Everyday client commands start faster from a smaller program, if the package has it. bundle.ts reads this list.
kq_name=${1:-}
case "${kq_name%.sh}" in
topic | produce | consume | group | offset | txn | wait | config | acl | quota | version | \
  kafka-topics | kafka-console-producer | kafka-console-consumer | kafka-consumer-groups | kafka-get-offsets | kafka-configs | kafka-acls | kafka-broker-api-versions)
  case "$*" in
  *--encode* | *--decode* | *--schema* | *--licenses*) ;;
  *) [ ! -f "${kq_program%.js}-client.js" ] || kq_program=${kq_program%.js}-client.js ;;
  esac
  ;;
esac
export DENO_NO_UPDATE_CHECK=1
exec "$kq_deno" run --quiet --no-prompt --no-config --no-lock --no-remote --no-npm -A "$kq_program" "$@"
