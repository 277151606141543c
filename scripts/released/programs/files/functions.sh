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
  kq topic create "$topic" >&2
  kq produce "$topic" "$@" || code=$?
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
