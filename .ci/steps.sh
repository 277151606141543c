# shellcheck shell=bash
# Runs checks and counts their results, for .ci/run and .ci/nightly. Source it in the project's root.

# No check may ask a cloud's metadata service for credentials.
export AWS_EC2_METADATA_DISABLED=true
unset AWS_CONTAINER_CREDENTIALS_RELATIVE_URI AWS_CONTAINER_CREDENTIALS_FULL_URI
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
passed=0 failed=0 skipped=0
problems=()
selection=()

# is_selected NAME: whether the name contains one of the texts in $selection, or that is empty.
is_selected() {
  local text
  for text in "${selection[@]:-}"; do
    [ "$text" != --list ] || echo "$1"
    [[ $1 != *"$text"* ]] || return 0
  done
  return 1
}

# failure NAME LOG: keeps for the end that a check has failed, with the lines that name its seed and its errors.
failure() {
  local line
  problems+=("$1")
  while IFS= read -r line; do problems+=("  $line"); done < <(
    sed 's/\x1b\[[0-9;]*m//g' "$2" | grep -E '^seed [0-9]|^FAIL |^FAILED  |\.\.\. FAILED| => \./.*:[0-9]+$|PROBLEM|^error' | grep -v 'Uncaught (in worker' | head -n 5 | cut -c 1-400
  )
}

# step NAME COMMAND…: one check that passes or fails as a whole, or ends with `skipped: REASON`.
step() {
  is_selected "$1" || return 0
  local name=$1
  shift
  local start=$SECONDS
  if ! "$@" >"$work/step.log" 2>&1; then
    failed=$((failed + 1))
    failure "$name" "$work/step.log"
    echo "FAIL $name ($((SECONDS - start)) s)"
    tail -n 60 "$work/step.log" | sed 's/^/     /'
  elif [[ $(tail -n 1 "$work/step.log") == skipped:* ]]; then
    skipped=$((skipped + 1))
    echo "skip $name:$(tail -n 1 "$work/step.log" | cut -d : -f 2-)"
  else
    passed=$((passed + 1))
    echo "ok   $name ($((SECONDS - start)) s)"
  fi
}

# counted NAME COMMAND…: a command that ends with its own counts, which are added.
counted() {
  is_selected "$1" || return 0
  local name=$1 start=$SECONDS status p f s
  shift
  "$@" >"$work/counted.log" 2>&1
  status=$?
  # Deno's `ok | 12 passed (3 steps) | 0 failed | 1 ignored`, or our own `12 passed, 0 failed, 1 skipped`.
  local line
  line=$(sed 's/\x1b\[[0-9;]*m//g' "$work/counted.log" | grep -E '[0-9]+ passed' | tail -n 1)
  p=$(grep -oE '[0-9]+ passed' <<<"$line" | grep -oE '[0-9]+')
  f=$(grep -oE '[0-9]+ failed' <<<"$line" | grep -oE '[0-9]+')
  s=$(grep -oE '[0-9]+ (skipped|ignored)' <<<"$line" | grep -oE '[0-9]+')
  passed=$((passed + ${p:-0})) failed=$((failed + ${f:-0})) skipped=$((skipped + ${s:-0}))
  if ((status == 0 && f == 0 && p > 0)); then
    echo "ok   $name: $line ($((SECONDS - start)) s)"
  elif ((status == 0 && f == 0 && s > 0)); then
    echo "skip $name: $line"
  else
    # A command that broke without counting a failure, or that checked nothing, is one failure.
    ((f > 0)) || failed=$((failed + 1))
    failure "$name" "$work/counted.log"
    echo "FAIL $name: ${line:-no counts} ($((SECONDS - start)) s)"
    sed 's/\x1b\[[0-9;]*m//g' "$work/counted.log" | grep -vE '^(ok|skip) |\.\.\. (ok|ignored)|  pass  ' | tail -n 150 | sed 's/^/     /'
  fi
}

# run FILE ARGUMENTS…: runs a TypeScript file of scripts/.
run() { scripts/deno run --cached-only --frozen -A "scripts/$1" "${@:2}"; }

# finish: prints what failed and the counts, and fails if a check has.
finish() {
  local problem
  for problem in ${problems[@]+"${problems[@]}"}; do echo "failed: $problem"; done
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ]
}
