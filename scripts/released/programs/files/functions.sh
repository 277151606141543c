# Functions for the programs in the parent folder.

# broker ADDRESS [SETTING…]: starts a broker, which runs until the program ends.
broker() {
  local settings=("listeners=PLAINTEXT://$1" "log.dirs=$PWD/data" "${@:2}")
  kq broker start $BROKER_FLAGS "${settings[@]/#/--override=}" >&2
}

# Prints 30 orders as input for `kq produce -i ndjson`.
orders() {
  local id regions=(eu us)
  for id in {0..29}; do
    printf '{"key":"k%d","timestamp":%d000,"value":"{\\"id\\":%d,\\"region\\":\\"%s\\",\\"amount\\":%d.%02d}"}\n' \
      $((id % 7)) $((1700000000 + id)) $id ${regions[id % 2]} $((id * 237 / 100)) $((id * 237 % 100))
  done
}

# put [FLAG…]: produces to a new topic, and prints the records that arrived.
put() {
  local topic=t$BASHPID-$RANDOM code=0
  kq topic create "$topic" </dev/null >&2
  kq produce "$topic" --yes "$@" || code=$?
  kq consume "$topic" --until-end --isolation-level read_committed -f '%K %k|%V %v|%h{%k=%v;}\n' </dev/null
  return $code
}

# twice COMMAND…: prints the number of lines that each of two runs prints.
twice() { "$@" | wc -l && "$@" | wc -l; }

# eventually PATTERN COMMAND…: repeats a command until its output matches, and prints that output.
eventually() {
  until "${@:2}" >.attempt && grep -q "$1" .attempt; do
    ((SECONDS < 120)) || return 124
    sleep 0.2
  done
  cat .attempt
}

# typescript FILE [ARGUMENT…]: runs a program that imports "kq".
typescript() { "$DENO" run --quiet --cached-only -A --config "${ROOT}deno.json" "$@"; }

# Runs kq in its own process, for commands that load modules or start processes.
kq_process() { typescript "${ROOT}main.ts" "$@"; }

# cluster ADDRESS…: starts a coordinator, and a broker at each address.
cluster() {
  local id
  coordinator
  for id in $(seq $#); do cluster_broker "$id" "${!id}"; done
  kq wait cluster --brokers $# --for 2m >&2
}

coordinator() { kq coordinator start --data zk -p "${KQ_ZOOKEEPER#*:}" clientPortAddress=127.0.0.1 admin.enableServer=false >&2; }

# cluster_broker ID ADDRESS [SETTING…]. A busy machine must not move its leaders.
cluster_broker() {
  broker "$2" "broker.id=$1" "log.dirs=$PWD/data-$1" "zookeeper.connect=$KQ_ZOOKEEPER" controller.fast.failover.timeout.ms=120000 "${@:3}"
}

# tls_broker ID ADDRESS: a broker with mTLS, whose certificates are in the folder node-ID.
tls_broker() {
  cluster_broker "$@" "listeners=SSL://$2" security.inter.broker.protocol=SSL ssl.client.auth=required ssl.{key,trust}store.type=PEM \
    "ssl.keystore.location=$PWD/node-$1/server.pem" "ssl.truststore.location=$PWD/node-$1/ca.crt"
}

# unpack ARCHIVE FOLDER
unpack() { mkdir "$2" && tar -xzf "$1" -C "$2"; }

# with_processes COMMAND…: runs a script in which each kq is a process.
with_processes() {
  mkdir -p bin
  printf '#!/bin/bash\n. %q\nkq_process "$@"\n' "$PWD/functions.sh" >bin/kq
  chmod +x bin/kq
  PATH=$PWD/bin:$PATH "$@"
}

# background NAME WORD…: starts kq in a process that `stop NAME` ends. It ends by itself after five minutes.
background() {
  set -m
  (
    timeout --foreground 300 "$DENO" run --quiet --cached-only -A --config "${ROOT}deno.json" "${ROOT}main.ts" "${@:2}" &
    echo $! >"$1.pid"
    wait $!
    echo $? >"$1.code"
  ) </dev/null >"$1.log" 2>&1 &
  set +m
  eventually . cat "$1.pid" >/dev/null 2>&1
}

stop() { kill "$(<"$1.pid")" && eventually . cat "$1.code" >/dev/null 2>&1; }
