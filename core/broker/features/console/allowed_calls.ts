// The commands and flags that may be called over HTTP. None of them names a file, an
// address or a pattern, and none joins a group.

import { decodeUtf8 } from "../../../platform/base/bytes.ts";
import { HttpStatusError } from "../../../platform/http/http_reply.ts";
import type { Call } from "./call.ts";

interface Allowed {
  readonly switches?: readonly string[];
  /** Flags with a value. */
  readonly values?: readonly string[];
  /** The switch with which it changes something. */
  readonly writesBy?: string;
  /** The switch without which it changes something. */
  readonly readsBy?: string;
  /** True if it always changes something. It then takes exactly one topic as argument. */
  readonly changesTopic?: boolean;
}

export const ALLOWED_CALLS: ReadonlyMap<string, Allowed> = new Map([
  ["cluster health", {}],
  ["broker list", {}],
  ["topic list", {
    switches: ["usage", "internal", "deleted"],
    values: ["sort"],
  }],
  ["topic describe", {}],
  ["topic create", {
    values: ["partitions", "replication-factor", "config"],
    changesTopic: true,
  }],
  ["topic alter", {
    values: ["partitions", "config", "delete-config"],
    changesTopic: true,
  }],
  ["topic delete", { switches: ["yes"], changesTopic: true }],
  ["topic undelete", { values: ["id", "as"], changesTopic: true }],
  ["produce", { values: ["input", "encode"], changesTopic: true }],
  ["config get", { switches: ["all"] }],
  ["consume", {
    switches: ["until-end"],
    values: [
      ...["from-offset", "to-offset", "partition", "isolation-level"],
      ...["grep", "where", "max-messages", "max-scanned", "decode"],
    ],
  }],
  ["group list", { switches: ["lag"], values: ["topic"] }],
  ["group describe", { switches: ["state"], values: ["sample"] }],
  ["offset reset", {
    switches: ["all-topics", "to-earliest", "to-latest", "live", "execute"],
    values: ["topic", "to-offset", "to-datetime", "shift-by"],
    writesBy: "execute",
  }],
  ["queue redrive", {
    switches: ["dry-run"],
    values: ["group"],
    readsBy: "dry-run",
  }],
  ["schema list", {}],
  ["user list", {}],
  ["acl list", {}],
  ["acl check", {
    switches: ["cluster"],
    values: ["topic", "group", "transactional-id", "host"],
  }],
  ["quota list", {}],
]);

/** @throws {HttpStatusError} If a request's body is no call, or none that is allowed. */
export function callOf(body: Uint8Array): Call & { readonly writes: boolean } {
  const { command, args, flags, input } = parse(body);
  const allowed = ALLOWED_CALLS.get(command);
  if (allowed === undefined) {
    throw new HttpStatusError(
      403,
      `Only these commands run here: ${[...ALLOWED_CALLS.keys()].join(", ")}.`,
    );
  }
  const {
    switches = [],
    values = [],
    writesBy,
    readsBy,
    changesTopic = false,
  } = allowed;
  if (changesTopic && args.length !== 1) {
    throw new HttpStatusError(
      403,
      `Here kq ${command} takes exactly one topic.`,
    );
  }
  for (const [name, value] of Object.entries(flags)) {
    if (typeof value === "boolean" && switches.includes(name)) continue;
    if (typeof value === "string" && values.includes(name)) continue;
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
    writes: changesTopic ||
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
    // Told below, as all that is no call.
  }
  throw new HttpStatusError(
    400,
    'Expected JSON such as {"command": "topic describe", "args": ["orders"], "flags": {}}.',
  );
}
