# What the parts of scripts/packaging/wine share. $drive is drive D:, and $machine is drive Z:.

in_machine() {
  chroot "$machine" env -i -C "/drive${PWD#"$drive"}" HOME=/root PATH=/usr/bin LANG=C.UTF-8 TERM=xterm XDG_RUNTIME_DIR=/tmp \
    WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml= WINEPATH='Z:\tools\conda;D:\npm' \
    AWS_EC2_METADATA_DISABLED=true DENO_NO_UPDATE_CHECK=1 DENO_DIR='Z:\tools\deno-dir' \
    npm_config_offline=true npm_config_cache='Z:\tools\npm-cache' npm_config_prefix='D:\npm' \
    NPM_CONFIG_REGISTRY="$(cat "$drive/registry")" PIP_NO_INDEX=1 PIP_FIND_LINKS='Z:\tools\wheels' "$@"
}
# win PROGRAM ARGUMENT…: runs a Windows program.
win() { in_machine wine "$@"; }
deno() { win 'Z:\tools\node_modules\@deno\win32-x64\deno.exe' "$@"; }
# The package's program, without its launcher.
kq() { deno run --quiet --no-config --no-lock --no-remote --no-npm -A 'D:\package\dist\npm\kq.js' "$@"; }
# in_cmd LINE: runs a line of cmd.exe. Its streams are files, because Node cannot use Linux's pipes under Wine.
in_cmd() {
  local code=0
  printf '@%s\r\n' "$1" >line.cmd
  win cmd /c 'line.cmd <nul >line.out 2>&1' || code=$?
  # Wine echoes the comment in the first line of npm.cmd.
  tr -d '\r' <line.out | sed '/>:: Created by npm/d; /^$/d'
  return $code
}

boot() {
  ip link set lo up
  mkdir -p "$machine/drive" "$machine/root/.wine"
  mount -t proc proc "$machine/proc"
  mount --rbind /dev "$machine/dev"
  mount --bind "$drive" "$machine/drive"
  cd "$drive"
  if [ ! -e "$machine/root/.wine/ready" ]; then
    win wineboot --init </dev/null >/dev/null 2>&1
    # The server saves the registry when it exits.
    in_machine wineserver -w
    : >"$machine/root/.wine/ready"
  fi
  in_machine wineserver -p
  win wineboot </dev/null >/dev/null 2>&1
  ln -sfn /drive "$machine/root/.wine/dosdevices/d:"
}

# in_console NAME COMMAND…: starts a command in a console of its own, whose screen is NAME.log.
in_console() {
  rm -f "$1".{keys,code}
  mkfifo "$1.keys"
  (
    set +e
    SHELL=/bin/bash env --default-signal=INT script -qec "stty cols 400 rows 50; $(printf '%q ' "${@:2}")" /dev/null <>"$1.keys" >"$1.log"
    echo $? >"$1.code"
  ) &
}
# press NAME KEY: presses a key in that console, and prints the command's exit code.
press() {
  printf %s "$2" 1<>"$1.keys"
  eventually test -s "$1.code" && cat "$1.code"
}
ctrl_c() { press "$1" $'\3'; }
eventually() {
  local deadline=$((SECONDS + 90))
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $deadline ] || { echo "timed out: $*" >&2; tail -n 20 ./*.log >&2; return 1; }
    sleep 0.5
  done
}
# start_server NAME COMMAND…
start_server() {
  rm -f "$1.log"
  in_console "$@"
  eventually grep -a 'ready.\{1,6\}on' "$1.log"
}
start_broker() {
  start_server broker kq broker start --override offsets.topic.num.partitions=1 --override group.initial.rebalance.delay.ms=0 "$@"
}
# pids_of PATTERN: the processes of this PID namespace with such a command line.
pids_of() { pgrep -f -- "$1"; }
is_gone() { ! pids_of "$1"; }
end_programs() { kill -9 $(pids_of '(deno|node|python)\.exe') $(jobs -p) 2>/dev/null || :; wait 2>/dev/null; eventually is_gone 'deno\.exe'; }
# records TOPIC [FLAG…]: what kcat reads.
records() { timeout 120 kcat -b 127.0.0.1:9092 -C -e -q -t "$@"; }
# prints NAME PATTERN COMMAND…: a check of the command's output, whatever its exit code.
prints() {
  local text
  text=$("${@:3}" 2>&1) || :
  if grep -aqE -- "$2" <<<"$text"; then pass; else expect "$1" "$2" "$text"; fi
}
