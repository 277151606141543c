// Turns audit events into the events of `kq cluster events`.

import { CONSOLE_CLIENT_ID } from "../base/command_call.ts";
import {
  isRejection,
  isUnconfirmed,
  UNKNOWN_OUTCOME,
} from "../logging/audit.ts";
import type { AuditActor, AuditEvent } from "../logging/audit_event.ts";
import type { ClusterEvent } from "../logging/event_kinds.ts";
import { quoteText } from "../logging/events.ts";

const TOPIC_ACTIONS = /^(topic|records|trash|replicas|leaders|log)\./;
const GROUP_ACTIONS = /^(group|offsets)\./;
/** The first is bookkeeping. The broker audits the changes of a console's command by themselves. */
const OMITTED_ACTIONS = /^(audit|console)\./;

export function clientOfActor(
  { address, principal, client }: AuditActor,
): ClusterEvent["client"] {
  if (address === null) return undefined;
  return {
    host: address,
    principal: principal ?? undefined,
    clientId: client ?? undefined,
  };
}

/** `null` if nothing was denied, or changed by an administrator. */
export function eventOfAudit(audit: AuditEvent): ClusterEvent | null {
  const { action, resource, before = {}, after = {}, result } = audit;
  const client = clientOfActor(audit);
  if (action === "authenticate") {
    return {
      kind: "login-failed",
      client,
      cause: `${after.reason} (listener ${resource})`,
    };
  }
  if (action === "authorize") {
    const { operation, resourceType } = after;
    // An open page repeats such requests, and shows what it may not see. The logs keep these denials.
    if (
      audit.client === CONSOLE_CLIENT_ID &&
      `${operation}`.startsWith("Describe")
    ) return null;
    const nameIf = (type: string): string | undefined =>
      resourceType === type ? resource : undefined;
    return {
      kind: "access-denied",
      client,
      topic: nameIf("Topic"),
      group: nameIf("Group"),
      transactionalId: nameIf("TransactionalId"),
      cause: `the ACLs do not allow ${operation} on ${resourceType} ${
        quoteText(resource)
      }`,
    };
  }
  if (
    isRejection(audit) || OMITTED_ACTIONS.test(action) ||
    audit.isRoutine
  ) return null;
  const topic = TOPIC_ACTIONS.test(action) ? resource : undefined;
  const group = GROUP_ACTIONS.test(action) ? resource : undefined;
  const values = Object.keys({ ...before, ...after }).map((name) =>
    (name in after ? `${name}=${after[name] ?? "(unset)"}` : name) +
    (before[name] ? ` (was ${before[name]})` : "")
  );
  const cause = [
    action,
    (topic ?? group) === undefined && quoteText(resource),
    result !== "ok" &&
    `(${result}${isUnconfirmed(audit) ? `; ${UNKNOWN_OUTCOME}` : ""})`,
    values.join(", "),
  ].filter(Boolean).join(" ");
  return { kind: "admin-change", client, topic, group, cause };
}
