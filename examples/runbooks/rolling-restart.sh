#!/usr/bin/env bash
# Restarts one broker at a time, the controller last. COMMAND gets the broker id as its last
# argument, and must not return before the old process has stopped. With brokers.per.machine,
# it gets the id of each machine's first broker.
# --yes accepts that a partition is unavailable during a restart, as one with a single replica is.
# The last step, a preferred leader election, needs Alter on the cluster.
# If a separate coordinator ensemble needs TLS, set ZK_TLS_CONFIG_FILE as for --zk-tls-config-file.
set -euo pipefail
accept=
[ "${1:-}" != --yes ] || { accept=--yes; shift; }
[ $# -ge 1 ] || { echo "usage: $0 [--yes] COMMAND..." >&2; exit 2; }

start_time() { kq broker list -o ndjson | sed -nE "s/^\{\"id\":$1,.*\"startTimeMs\":([0-9]+).*/\1/p"; }
# A machine may run a server of the ensemble too.
wait_until_safe() {
  kq wait cluster --brokers $((brokers)) --healthy --ensemble --for 10m ${ZK_TLS_CONFIG_FILE:+--zk-tls-config-file "$ZK_TLS_CONFIG_FILE"}
}

# Fails if the cluster is unhealthy, or if a restart would make a partition unavailable.
order=$(kq cluster restart-order $accept -o name)
brokers=$(kq broker list -o name | wc -l)
wait_until_safe
if ! problem=$(kq election preferred --dry-run 2>&1); then
  echo "warning: the last step, which restores the preferred leaders, will fail: $problem" >&2
fi
for id in $order; do
  before=$(start_time "$id")
  [ -n "$before" ] || echo "warning: broker $id does not report its start time, so its restart is not verified" >&2
  "$@" "$id"
  wait_until_safe
  # If the broker has yet to stop, the next restart would take two brokers offline.
  after=$(start_time "$id")
  if [ -n "$before" ] && [ "${after:-$before}" = "$before" ]; then
    echo "broker $id has not restarted: the command must wait until the old process has stopped" >&2
    exit 1
  fi
done
kq election preferred
