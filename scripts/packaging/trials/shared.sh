# What the trials of scripts/packaging/installed share. Each has the folder $work; counts are lines of the file $results.

kind=${0##*/} results=/dev/null

pass() { echo "1 passed, 0 failed" >>"$results"; }
# fail NAME
fail() {
  echo "0 passed, 1 failed" >>"$results"
  printf 'FAIL %s: %s\n' "$kind" "$1"
}
# expect NAME WANTED GOT
expect() {
  if [ "$2" = "$3" ]; then pass; else
    fail "$1"
    printf '  wanted: %s\n  got:    %s\n' "$2" "$3"
  fi
}
# output COMMAND…: adds a non-zero exit code to the command's output, so that `expect` checks both.
output() { "$@" || echo "exit code $?"; }
# succeeds NAME COMMAND…: a check that the command exits with 0. Its output is in $work/log.
succeeds() {
  if (shift && "$@") >"$work/log" 2>&1; then pass; else
    fail "$1 (exit code $?)"
    tail -n 40 "$work/log"
  fi
}
# quietly COMMAND…: a step that later checks need. If it fails, that counts, and under `set -e` the trial ends.
quietly() {
  "$@" >"$work/log" 2>&1 || { fail "$* (exit code $?)"; tail -n 40 "$work/log"; return 1; }
}
# counted COMMAND…: adds the counts that the command prints. If it counts no failure, it must exit with 0 and pass a check.
counted() {
  code=0
  "$@" >"$work/counted" || code=$?
  grep -v '^[0-9]* passed' "$work/counted" || :
  grep '^[0-9]* passed' "$work/counted" >>"$results" || :
  ! grep -q '^[0-9]* passed, [1-9]' "$work/counted" || return 0
  if [ "$code" != 0 ]; then
    fail "$1 (exit code $code)"
  elif ! grep -q '^[1-9][0-9]* passed' "$work/counted"; then
    fail "$1 ran no check"
  fi
}
failure_count() { awk '{ failed += $3 } END { print failed + 0 }' "$results"; }
# Prints the counts; fails if a check has failed, or none has run.
total() {
  awk '{ passed += $1; failed += $3 } END { printf "%d passed, %d failed\n", passed, failed; exit (failed > 0 || passed == 0) }' "$results"
}
smoke() {
  counted "$root/scripts/checks/smoke" "$1"
  check_package "$1"
}
# check_package KQ: it has the notices, and its launcher leaves the environment of the user's command alone.
check_package() {
  expect "the notices" 4 "$("$1" version --licenses | grep -cE '^== (Deno|ajv|preact|jks-js) [0-9]')"
  expect "the environment of kq run" "DENO_V8_FLAGS=--expose-gc name=mine" \
    "$(DENO_V8_FLAGS=--expose-gc name=mine "$1" run -- env | grep -E '^(DENO_(DIR|V8|TOKIO)|KQ_CALLER|name=)' | LC_ALL=C sort | xargs)"
}
# made KIND: makes a package, whose path is then $package. KQ_IMAGE_ARCHIVE names an image that is already built.
made() {
  if [ "$1" = image ] && [ -n "${KQ_IMAGE_ARCHIVE:-}" ]; then
    package=$(realpath "$KQ_IMAGE_ARCHIVE")
    return
  fi
  quietly "$root/scripts/package" "$1"
  package=$root/$(awk '/^dist\// { print $1 }' "$work/log")
}
# packed: packs the last commit for npm, once for all trials. The file is then $package, and its source $common/clone.
packed() {
  if [ ! -d "$common/clone" ]; then
    git clone --quiet "$root" "$common/clone"
    (cd "$common/clone" && quietly npm pack --pack-destination "$common")
  fi
  package=$(ls "$common"/kq-*.tgz)
}
# check_global_install [FLAG…] SOURCE: installs it with npm for all users, and runs the smoke test.
check_global_install() {
  (cd "$work/home" && quietly npm install --global --prefix "$work/prefix" "$@")
  smoke "$work/prefix/bin/kq"
  expect "the installation leaves only the package" kq "$(ls "$work/prefix/lib/node_modules")"
}
# unpack_image: the two tags of $package become $work/bundle and $work/bundle-root.
unpack_image() {
  version=$(basename "$package" | sed -E 's/^kq-(.*)-[^-]*$/\1/')
  for suffix in "" -root; do
    quietly skopeo --insecure-policy copy "oci-archive:$package:$version$suffix" "oci:$work/layout:kq$suffix"
    quietly umoci unpack --image "$work/layout:kq$suffix" "$work/bundle$suffix"
  done
}
# await_broker COMMAND…: until that succeeds; $broker is the process, which writes $work/broker.log.
await_broker() {
  deadline=$(($(date +%s) + 300))
  until "$@" >"$work/log" 2>&1; do
    if ! kill -0 "$broker" 2>/dev/null || [ "$(date +%s)" -gt "$deadline" ]; then
      fail "the broker is not ready for $*"
      cat "$work/log" "$work/broker.log"
      exit 1
    fi
    sleep 0.1
  done
}
a_port() {
  ports=${KQ_PORTS:-20000-31999}
  echo $((${ports%-*} + $$ % (${ports#*-} - ${ports%-*} + 1)))
}
empty_home() {
  mkdir "$work/home"
  export HOME="$work/home"
  unset XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME KQ_CACHE KQ_DENO DENO_DIR
}
# needs PACKAGE…: of Debian.
needs() {
  ! dpkg -s "$@" >/dev/null 2>&1 || return 0
  quietly apt-get update
  quietly env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "$@"
}
# Unpacks a Debian that has never seen kq into $work/root, with the deb as /kq.deb; it is made once.
debian_root() {
  needs mmdebstrap
  release=$(. /etc/os-release && echo "$VERSION_CODENAME")
  base=${KQ_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/kq}/$release.tar
  made deb
  if [ ! -e "$base" ]; then
    quietly unshare --mount mmdebstrap --variant=essential --include=passwd,systemd,man-db,zsh,fish,bash-completion,tmux \
      "$release" "$work/base.tar"
    mv "$work/base.tar" "$base"
  fi
  mkdir "$work/root"
  tar -xf "$base" -C "$work/root"
  cp "$package" "$work/root/kq.deb"
  cp -R "$root/scripts/packaging/trials" "$root/scripts/checks/smoke" "$work/root/opt/"
}
# A script for `unshare`: makes $0 a root with /proc, a few devices and loopback, and runs the rest.
enter='set -e; ip link set lo up; mount -t proc proc "$0/proc"
for name in null urandom; do touch "$0/dev/$name"; mount --bind "/dev/$name" "$0/dev/$name"; done
exec "$@"'
apart='unshare --mount --net --pid --kill-child'
