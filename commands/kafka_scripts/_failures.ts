// Reports failures on the stream, and with the words, of Apache Kafka's tools.

import type { Admin } from "../../core/client/admin.ts";
import { asError } from "../../core/client/client_error.ts";
import type { Cluster } from "../../core/client/cluster.ts";
import { HostError } from "../../core/platform/host/host.ts";
import { formatAddress } from "../../core/platform/rpc/client.ts";
import { hiddenByAcls } from "../../core/tools/access/visibility.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  errorNameOf,
  JavaException,
  withKeyWords,
} from "../../core/tools/cli/java_exception.ts";
import {
  BrokenPipeError,
  UsageError,
} from "../../core/tools/cli/usage_error.ts";

/** How the console consumers introduce the error that ends them. */
export const CONSUMER_FAILURE =
  "ERROR Error processing message, terminating consumer process";

const CHECK_INTERVAL_MS = 500;
const UNREACHABLE: readonly string[] = ["refused", "timedOut", "unresolved"];

/** For a tool that prints its failure on standard output. The error still ends the script. */
export async function printingFailure<T>(
  { out, interrupted }: CommandContext,
  running: Promise<T>,
  lineOf: (error: Error) => string | undefined,
): Promise<T> {
  try {
    return await running;
  } catch (error) {
    const isFailure =
      !(error instanceof UsageError || error instanceof BrokenPipeError ||
        interrupted.aborted);
    const line = isFailure ? lineOf(asError(error)) : undefined;
    if (line !== undefined) await out.line(line);
    throw error;
  }
}

/**
 * Prints once what a Java client logs while it retries: that no broker accepts a connection, or
 * that its topic is missing. A script under `timeout` sees only these warnings.
 *
 * @returns A function that ends the watch.
 */
export function watchRetries(
  { host: { clock }, note }: CommandContext,
  cluster: Cluster,
  topic = "",
): () => void {
  let printed: string | null = null;
  const check = () => {
    const warning = retryWarning(cluster, topic);
    if (warning !== null && warning !== printed) note(printed = warning);
  };
  let cancel = clock.after(CHECK_INTERVAL_MS, function repeat() {
    check();
    cancel = clock.after(CHECK_INTERVAL_MS, repeat);
  });
  return () => cancel();
}

function retryWarning(
  { metadata, lastFailure, settings }: Cluster,
  topic: string,
): string | null {
  if (
    metadata.nodes.size === 0 && lastFailure instanceof HostError &&
    UNREACHABLE.includes(lastFailure.kind)
  ) {
    // The last sentence differs between Kafka's releases.
    return `WARN Connection to node -1 (${
      settings.bootstrap.map(formatAddress)
    }) could not be established. Node may not be available. Broker may not be available.`;
  }
  const errorName = metadata.topics.get(topic)?.error?.errorName;
  return errorName === "UNKNOWN_TOPIC_OR_PARTITION"
    ? `WARN The topic does not exist yet: {${topic}=${errorName}}`
    : null;
}

/** A denial as Java's producer and consumers word it. */
export function clientDenial(error: unknown, topic: string, group = ""): Error {
  const denial = withKeyWords(asError(error), {
    TOPIC_AUTHORIZATION_FAILED: `Not authorized to access topics: [${topic}]`,
    GROUP_AUTHORIZATION_FAILED: `Not authorized to access group: ${group}`,
  });
  // Java's clients also log the error code.
  if (denial instanceof JavaException) {
    denial.message += ` (${errorNameOf(error)})`;
  }
  return denial;
}

/** Avoids the words "not authorized", which a script would take for a denied request. */
export async function noteIfRestricted(
  { note }: CommandContext,
  admin: Admin,
  kind: "topics" | "groups",
): Promise<void> {
  if (await hiddenByAcls(admin, kind) === null) return;
  note(
    `note: the brokers hide any ${kind} that this user has no permission to describe`,
  );
}
