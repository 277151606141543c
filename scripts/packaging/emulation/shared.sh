# What the parts of scripts/packaging/emulated share, besides trials/shared.sh. A part runs in its own folder, $work.

# The limit of each step. Emulation on a busy machine can be a hundred times slower than a real processor.
timeout_seconds=1800

# skip REASON: ends the part.
skip() {
  echo "skip $kind: $1"
  echo "0 passed, 0 failed, 1 skipped" >>"$results"
  exit 0
}

# Ends the part's processes. If the part stopped early, it first prints the end of each log.
finish_part() {
  local status=$?
  set +e
  if [ "$status" != 0 ]; then
    [ ! -S ssh.sock ] || timeout_seconds=60 guest 'tail -n 15 /var/log/guest/* /var/log/pods/*/*/*.log /var/lib/docker/containers/*/*.log'
    tail -v -n 10 ./*.log
  fi 2>/dev/null | cut -c 1-300
  { kill -9 $(jobs -p); wait; } 2>/dev/null
}

# built KIND: builds a package once for all parts. It is then $common/KIND.
built() {
  [ ! -e "$common/$1" ] || return 0
  made "$1"
  cp "$package" "$common/$1"
}

# await WHAT PID COMMAND…: repeats the command until it succeeds. Fails if the process ends first.
await() {
  local what=$1 pid=$2 deadline=$((SECONDS + timeout_seconds))
  shift 2
  until "$@" >await.log 2>&1; do
    kill -0 "$pid" 2>/dev/null || { fail "a process ended while waiting for $what"; return 1; }
    [ "$SECONDS" -lt "$deadline" ] || { fail "timed out waiting for $what"; return 1; }
    sleep 3
  done
}

# bounded COMMAND…: the command ends at the time limit, or with the part.
bounded() { timeout --foreground "$timeout_seconds" setpriv --pdeathsig KILL "$@"; }

# requires NAME COMMAND…: a check that the command exits with 0. If it fails, the part ends.
requires() {
  "${@:2}" >log 2>&1 || { fail "$1 (exit code $?)"; tail -n 40 log; return 1; }
  pass
}
