// Reads a kq broker's metrics over the client port.

import { withDeadline } from "../../platform/host/deadline.ts";
import { exchange } from "../../platform/rpc/exchange.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import {
  readMbeansRequest,
  readMbeansResponse,
} from "../../platform/wire/kafka/messages/read_mbeans.ts";
import type { Cluster } from "../cluster.ts";

const READ_MBEANS = exchange(readMbeansRequest, readMbeansResponse);

/** The current values of one MBean. */
export interface MbeanValues {
  /** Such as `kafka.server`. */
  readonly domain: string;
  /** Such as `type`, `name` and `topic`. */
  readonly keys: Readonly<Record<string, string>>;
  readonly attributes: Readonly<Record<string, number | string>>;
}

export async function readMbeans(
  cluster: Cluster,
  brokerId: number,
  patterns: readonly string[],
  options: { readonly deadlineMs: number },
): Promise<MbeanValues[]> {
  await cluster.ensureNodes(options.deadlineMs);
  await connectInTime(cluster, brokerId, options.deadlineMs);
  const { errorCode, errorMessage, mbeans } = await cluster.callNode(
    brokerId,
    READ_MBEANS,
    { patterns },
    options,
  );
  if (errorCode !== ErrorCode.NONE) {
    throw KafkaError.ofCode(errorCode, errorMessage);
  }
  return mbeans.map(({ domain, keys, numbers, texts }) => ({
    domain,
    keys: byName(keys),
    attributes: { ...byName(numbers), ...byName(texts) },
  }));
}

/**
 * A connection attempt is shared, and may belong to a call with a later deadline. A request
 * sent after its own deadline would time out at once and close the connection for all calls.
 */
export function connectInTime(
  cluster: Cluster,
  brokerId: number,
  deadlineMs: number,
): Promise<unknown> {
  const { clock } = cluster.host;
  const timeoutMs = Math.max(Math.round(deadlineMs - clock.monotonicMs()), 1);
  return cluster.waits.during(
    `broker ${brokerId} has not answered yet`,
    () =>
      withDeadline(
        clock,
        timeoutMs,
        cluster.connectionTo(brokerId, { deadlineMs }),
        () => {
          throw new KafkaError(
            "REQUEST_TIMED_OUT",
            `the connection to broker ${brokerId} was not ready within ${timeoutMs} ms`,
          );
        },
      ),
  );
}

function byName<T>(
  list: readonly { name: string; value: T }[],
): Record<string, T> {
  return Object.fromEntries(list.map(({ name, value }) => [name, value]));
}
