// The commands and flags that may be called over HTTP. None of them names a file, an
// address or a pattern, and none joins a group.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import type { Call } from "../../../platform/base/command_call.ts";

interface Allowed {
  readonly switches?: readonly string[];
  /** Flags with a value. */
  readonly values?: readonly string[];
  /** A flag for a file, which may only be `-`. */
  readonly inputBy?: string;
  /** The switch that makes the command a write. */
  readonly writesBy?: string;
  /** The switch that makes the command read-only. */
  readonly readsBy?: string;
  /** The arguments of a command that always writes. Those not in capitals are matched literally, so that no file can be named. */
  readonly changes?: readonly string[];
}

const DELETION = { switches: ["dry-run", "yes"], values: ["expect"] };

const ACL_CHANGE = {
  switches: ["cluster", "prefix", "deny"],
  values: ["topic", "group", "transactional-id"],
  changes: ["WHO", "OPERATION"],
};

export const ALLOWED_CALLS: ReadonlyMap<string, Allowed> = new Map<
  string,
  Allowed
>([
  ["cluster health", { switches: ["groups"] }],
  ["cluster info", {}],
  ["cluster events", {
    values: ["since", "until", "topic", "group", "client", "kind"],
  }],
  ["broker history", { values: ["since"] }],
  ["client list", { switches: ["top"] }],
  ["broker list", { switches: ["all"] }],
  ["topic list", {
    switches: ["usage", "internal", "deleted"],
    values: ["sort"],
  }],
  ["topic describe", {}],
  ["topic create", {
    values: ["partitions", "replication-factor", "config"],
    changes: ["TOPIC"],
  }],
  ["topic alter", {
    switches: ["dry-run", "yes"],
    values: ["partitions", "config", "delete-config", "expect"],
    changes: ["TOPIC"],
  }],
  ["topic delete", { ...DELETION, changes: ["TOPIC"] }],
  ["topic undelete", {
    switches: ["if-deleted"],
    values: ["id", "as"],
    changes: ["TOPIC"],
  }],
  ["topic purge", {
    switches: ["all", "compacted", "yes", "dry-run"],
    values: ["before", "expect"],
    inputBy: "offset-json-file",
    readsBy: "dry-run",
  }],
  ["produce", {
    switches: ["tombstone", "yes"],
    values: ["key", "input", "encode", "key-type", "value-type"],
    changes: ["TOPIC"],
  }],
  ["config get", { switches: ["all"] }],
  ["config set", {
    switches: ["dry-run", "yes"],
    values: ["unset", "expect"],
    changes: ["topic", "TOPIC", "SETTING"],
  }],
  ["config unset", {
    switches: ["dry-run", "yes"],
    values: ["expect"],
    changes: ["topic", "TOPIC", "KEY"],
  }],
  ["consume", {
    switches: ["until-end", "by-time", "mark-decoded"],
    values: [
      ...["from-offset", "to-offset", "partition", "isolation-level"],
      ...["grep", "where", "max-messages", "max-scanned", "resume"],
      ...["since", "until", "decode", "key-type", "value-type"],
    ],
  }],
  ["group list", { switches: ["lag"], values: ["topic"] }],
  ["group describe", { switches: ["state", "history"], values: ["sample"] }],
  ["offset reset", {
    switches: [
      "all-topics",
      "to-earliest",
      "to-latest",
      "live",
      "dry-run",
      "execute",
      "force",
    ],
    values: ["topic", "to-offset", "to-datetime", "shift-by", "expect"],
    writesBy: "execute",
  }],
  ["offset import", {
    switches: [
      "exact",
      "share",
      "live",
      "skip-missing",
      "dry-run",
      "execute",
      "force",
    ],
    values: ["expect"],
    changes: ["-", "GROUP"],
  }],
  ["offset delete", {
    switches: ["if-exists", "dry-run", "yes"],
    values: ["topic", "expect"],
    changes: ["GROUP"],
  }],
  ["queue redrive", {
    switches: ["dry-run", "again", "untracked", "yes"],
    values: ["group", "offset", "to", "progress-group", "expect"],
    readsBy: "dry-run",
  }],
  ["group delete", {
    ...DELETION,
    switches: [...DELETION.switches, "if-exists"],
    changes: ["GROUP"],
  }],
  ["schema list", {}],
  ["schema register", { values: ["type"], changes: ["SUBJECT", "-"] }],
  ["user list", {}],
  ["user create", { changes: ["USER"] }],
  ["user rotate", { changes: ["USER"] }],
  ["user delete", { switches: ["yes"], changes: ["USER"] }],
  ["acl list", {}],
  ["acl add", ACL_CHANGE],
  ["acl remove", {
    ...ACL_CHANGE,
    switches: [...ACL_CHANGE.switches, ...DELETION.switches, "force"],
    values: [...ACL_CHANGE.values, ...DELETION.values],
  }],
  ["acl check", {
    switches: ["cluster"],
    values: ["topic", "group", "transactional-id", "host"],
  }],
  ["quota list", {}],
]);

/** @throws {HttpStatusError} If a request's body is not a call, or not an allowed one. */
export function callOf(body: Uint8Array): Call & { readonly writes: boolean } {
  const { command, args, flags, input } = parse(body);
  const allowed = ALLOWED_CALLS.get(command);
  if (allowed === undefined) {
    throw new HttpStatusError(
      403,
      `Only these commands run here: ${[...ALLOWED_CALLS.keys()].join(", ")}.`,
    );
  }
  const { switches = [], values = [], writesBy, readsBy, changes } = allowed;
  if (
    changes &&
    (args.length !== changes.length ||
      changes.some((name, index) =>
        !/^[A-Z]/.test(name) && args[index] !== name
      ))
  ) {
    throw new HttpStatusError(
      403,
      `Here kq ${command} takes exactly ${changes.join(" ")}.`,
    );
  }
  for (const [name, value] of Object.entries(flags)) {
    if (typeof value === "boolean" && switches.includes(name)) continue;
    if (typeof value === "string" && values.includes(name)) continue;
    if (name === allowed.inputBy && value === "-") continue;
    const forms = [
      ...switches.map((each) => `"${each}": true`),
      ...values.map((each) => `"${each}": TEXT`),
    ];
    throw new HttpStatusError(
      403,
      `Here kq ${command} takes ${forms.join(", ") || "no flags"}; got ${
        JSON.stringify({ [name]: value })
      }.`,
    );
  }
  return {
    command,
    args,
    flags,
    ...input !== "" && { input },
    writes: changes !== undefined ||
      (readsBy !== undefined && flags[readsBy] !== true) ||
      (writesBy !== undefined && flags[writesBy] === true),
  };
}

function parse(body: Uint8Array): Required<Call> {
  try {
    const { command, args = [], flags = {}, input = "" } = JSON.parse(
      decodeUtf8(body),
    );
    const isCall = typeof command === "string" && Array.isArray(args) &&
      args.every((arg) => typeof arg === "string") && flags instanceof Object &&
      typeof input === "string";
    if (isCall) return { command, args, flags, input };
  } catch {
    // Reported below, like any other invalid call.
  }
  throw new HttpStatusError(
    400,
    'Expected JSON such as {"command": "topic describe", "args": ["orders"], "flags": {}}.',
  );
}
