// The flags for a command after `--` that fails, in `queue work` and `consume`.

import type { FlagRows, FlagValues } from "./flags.ts";

export const jobFlags = {
  "reject-code": {
    kind: "whole",
    min: 1,
    max: 255,
    many: true,
    value: "N",
    doc: "An exit code that rejects a record, without a retry (default 65)",
  },
  "job-timeout": {
    kind: "duration",
    doc: "Stop the command after this long, and count that as a failed attempt",
  },
  "max-backoff": {
    kind: "duration",
    doc:
      "The longest delay before a failed command is retried; 0s disables all backoff (default 2m)",
  },
} as const satisfies FlagRows;

export type JobFlags = FlagValues<typeof jobFlags>;
