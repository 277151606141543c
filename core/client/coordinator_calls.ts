// Sends requests to group or transaction coordinators: groups them by coordinator, and
// retries if the coordinator has moved or is still loading.
//
// Source: Kafka protocol guide, "FindCoordinator"; KIP-699 (several at once).

import { inParts, READS_IN_FLIGHT } from "../platform/base/concurrency.ts";
import { exchange } from "../platform/rpc/exchange.ts";
import { tooOld } from "../platform/rpc/too_old.ts";
import { KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../platform/wire/kafka/messages/find_coordinator.ts";
import type { MessageSchema } from "../platform/wire/kafka/schema.ts";
import type { Lane } from "./broker_pool.ts";
import {
  asError,
  errorOfCode,
  isCutShort,
  isNetworkFailure,
} from "./client_error.ts";
import type { Cluster } from "./cluster.ts";
import type { ClusterWait } from "./cluster_waits.ts";

const FIND_COORDINATOR = exchange(
  findCoordinatorRequest,
  findCoordinatorResponse,
);

/** The protocol's codes for coordinator key types. */
export const KeyType = { group: 0, transactionalId: 1 } as const;
export type KeyType = typeof KeyType[keyof typeof KeyType];

const KEY_NOUN = {
  [KeyType.group]: "group",
  [KeyType.transactionalId]: "transactional id",
} as const;

/** The first version that looks up several keys. */
const BATCHED_VERSION_MIN = 4;

/** This many keys keep a broker busy for a millisecond or two. */
const KEYS_PER_REQUEST = 100;

/** One group's, or transactional id's, outcome: either `error` or `value` is `null`. */
export interface GroupResult<T> {
  readonly group: string;
  readonly error: Error | null;
  readonly value: T | null;
}

/** A coordinator's result for one group. */
export interface CoordinatorResult<T> {
  readonly group: string;
  readonly errorCode: number;
  readonly errorMessage?: string | null;
  readonly value: T;
}

export interface CoordinatorCall<T> {
  readonly deadlineMs: number;
  /** The type of the keys; groups if omitted. */
  readonly keyType?: KeyType;
  /** The request that will be sent to the coordinator; it may be that no broker supports it. */
  readonly request?: MessageSchema;
  /**
   * The error code of a coordinator that has already done the work, and the value to
   * return then: a response may have been lost, and the request retried.
   */
  readonly doneCode?: number;
  readonly whenDone?: T;
  /** True for a read-only request: many groups are then split across several requests. */
  readonly isRead?: true;
  /** Sends one broker the request for groups that it coordinates. */
  readonly ask: (
    nodeId: number,
    groups: readonly string[],
  ) => Promise<readonly CoordinatorResult<T>[]>;
}

/** Transient errors of a coordinator that is moving or loading, which are retried. */
const PASSING: ReadonlySet<string> = new Set([
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  "UNSTABLE_OFFSET_COMMIT",
  "BROKER_NOT_AVAILABLE",
]);

/** True if a coordinator may accept the same request later, or another one at once. */
export function isCoordinatorFailure(error: unknown): boolean {
  return isNetworkFailure(error) ||
    (error instanceof KafkaError && PASSING.has(error.errorName));
}

/**
 * Looks up the coordinator of each group or transactional id, without retries.
 *
 * @returns The broker's id, or the error if there is none for now.
 * @throws {ClusterUnreachableError} If no broker responds.
 */
export async function findCoordinators(
  cluster: Cluster,
  groups: readonly string[],
  options: {
    readonly deadlineMs: number;
    readonly lane?: Lane;
    readonly keyType?: KeyType;
    /** The request that follows; if it is unsupported, a coordinator is of no use. */
    readonly request?: MessageSchema;
  },
): Promise<Map<string, number | KafkaError>> {
  const keyType = options.keyType ?? KeyType.group;
  const found = new Map<string, number | KafkaError>();
  let asked: readonly string[] = groups;
  let hasNewAddress = false;
  for (let start = 0; start < groups.length; start += asked.length) {
    const response = await cluster.callAny(
      FIND_COORDINATOR,
      (version, broker) => {
        const { request } = options;
        if (request !== undefined && !broker.apis.has(request.key!)) {
          throw tooOld(broker, request);
        }
        const isBatched = version >= BATCHED_VERSION_MIN;
        asked = isBatched
          ? groups.slice(start, start + KEYS_PER_REQUEST)
          : [groups[start]];
        return {
          key: isBatched ? "" : asked[0],
          keyType,
          coordinatorKeys: isBatched ? asked : [],
        };
      },
      { deadlineMs: options.deadlineMs },
    );
    const rows = response.coordinators.length > 0
      ? response.coordinators
      : [{ ...response, key: asked[0] }];
    for (const { key, nodeId, host, port, errorCode, errorMessage } of rows) {
      const known = cluster.metadata.nodes.get(nodeId);
      hasNewAddress ||= known !== undefined &&
        (known.host !== host || known.port !== port);
      found.set(key, errorOfCode(errorCode, errorMessage) ?? nodeId);
    }
  }
  const isUnknown = (node: number | KafkaError) =>
    typeof node === "number" && !cluster.metadata.nodes.has(node);
  if (hasNewAddress || [...found.values()].some(isUnknown)) {
    await cluster.refreshNodes(options.deadlineMs);
  }
  for (const [group, node] of found) {
    if (!isUnknown(node)) continue;
    found.set(
      group,
      new KafkaError(
        "COORDINATOR_NOT_AVAILABLE",
        `Broker ${node}, which coordinates ${
          KEY_NOUN[keyType]
        } ${group}, is not up`,
      ),
    );
  }
  return found;
}

/**
 * Sends requests to the coordinators of groups or transactional ids, and follows them if
 * they move.
 *
 * @returns One result per group, in the order given.
 * @throws {ClusterUnreachableError} If no broker responds to the coordinator lookup.
 */
export function askCoordinators<T>(
  cluster: Cluster,
  groups: readonly string[],
  call: CoordinatorCall<T>,
): Promise<GroupResult<T>[]> {
  return cluster.waits.during(
    "the coordinators have not responded yet",
    (wait) => askUntilDone(cluster, groups, call, wait),
  );
}

async function askUntilDone<T>(
  cluster: Cluster,
  groups: readonly string[],
  call: CoordinatorCall<T>,
  wait: ClusterWait,
): Promise<GroupResult<T>[]> {
  const results = new Map<string, GroupResult<T>>();
  const inDoubt = new Set<string>();
  let open = [...new Set(groups)];
  let failures = new Map<string, Error>();
  for (let attempt = 1; open.length > 0; attempt++) {
    try {
      failures = await askOnce(cluster, open, call, results);
    } catch (error) {
      if (attempt === 1 || !isCutShort(error)) throw error;
    }
    open = open.filter((group) => {
      const error = failures.get(group);
      if (error === undefined) return false;
      if (isNetworkFailure(error)) inDoubt.add(group);
      const isDone = inDoubt.has(group) && error instanceof KafkaError &&
        error.code === call.doneCode;
      if (isDone) {
        results.set(group, {
          group,
          error: null,
          value: call.whenDone ?? null,
        });
        return false;
      }
      const isOpen = isCoordinatorFailure(error);
      if (!isOpen) results.set(group, { group, error, value: null });
      return isOpen;
    });
    if (open.length === 0) break;
    wait.text = located(open[0], failures.get(open[0])!, call.keyType).message;
    if (await cluster.pause(attempt, call.deadlineMs)) continue;
    for (const group of open) {
      const error = located(group, failures.get(group)!, call.keyType);
      results.set(group, { group, error, value: null });
    }
    break;
  }
  return groups.map((group) => results.get(group)!);
}

async function askOnce<T>(
  cluster: Cluster,
  groups: readonly string[],
  call: CoordinatorCall<T>,
  results: Map<string, GroupResult<T>>,
): Promise<Map<string, Error>> {
  const failures = new Map<string, Error>();
  const byNode = new Map<number, string[]>();
  for (const [group, node] of await findCoordinators(cluster, groups, call)) {
    if (node instanceof Error) {
      failures.set(group, node);
      continue;
    }
    const list = byNode.get(node);
    if (list === undefined) byNode.set(node, [group]);
    else list.push(group);
  }
  await Promise.all([...byNode].map(async ([nodeId, asked]) => {
    try {
      const ask = (part: readonly string[]) => call.ask(nodeId, part);
      const responses = call.isRead
        ? inParts(asked, KEYS_PER_REQUEST, ask, READS_IN_FLIGHT)
        : ask(asked);
      for (const result of await responses) {
        const { group, errorCode, errorMessage, value } = result;
        const error = errorOfCode(errorCode, errorMessage);
        if (error?.errorName === "UNKNOWN_SERVER_ERROR") {
          // Only that broker's log has the cause.
          const place = `${nounOf(call.keyType)} ${group} on broker ${nodeId}`;
          failures.set(
            group,
            new KafkaError(error.errorName, `${place}: ${error.message}`),
          );
        } else if (error !== null) failures.set(group, error);
        else results.set(group, { group, error: null, value });
      }
    } catch (error) {
      for (const group of asked) failures.set(group, asError(error));
    }
  }));
  for (const group of groups) {
    if (results.has(group) || failures.has(group)) continue;
    failures.set(
      group,
      new KafkaError(
        "UNKNOWN_SERVER_ERROR",
        `${nounOf(call.keyType)} ${group} is missing from a response`,
      ),
    );
  }
  return failures;
}

function located(
  group: string,
  error: Error,
  keyType: KeyType | undefined,
): Error {
  return error instanceof KafkaError
    ? new KafkaError(
      error.errorName,
      `${nounOf(keyType)} ${group}: ${error.message}`,
    )
    : error;
}

/** The key type as a noun that starts a sentence. */
function nounOf(keyType: KeyType = KeyType.group): string {
  const noun = KEY_NOUN[keyType];
  return noun[0].toUpperCase() + noun.slice(1);
}
