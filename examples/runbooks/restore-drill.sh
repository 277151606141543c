#!/usr/bin/env bash
# Verifies the newest backup, restores it into a throwaway cluster on this machine, and prints its
# topics. Set KQ_BACKUP_KEY_FILE for an encrypted backup. Production is not touched.
set -euo pipefail
[ $# -eq 1 ] || { echo "usage: $0 LOCATION" >&2; exit 2; }

kq backup verify --from "$1"
kq run -- bash -euo pipefail -c '
  kq backup restore --from "$1" --replication-factor 1 --config min.insync.replicas=1 --skip-access --yes
  kq cluster health
  kq topic describe
' drill "$1"
