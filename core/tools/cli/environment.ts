// The environment variables that select a command's servers. A misspelled variable
// stops the command, because it would otherwise connect to different servers.

import { nearestName } from "../../platform/config/did_you_mean.ts";
import type { Process } from "../../platform/host/host.ts";
import { UsageError } from "./usage_error.ts";

/** The variables that kq reads, and common wrong names for them. */
const ALIASES = {
  KQ_BOOTSTRAP_SERVER:
    /^KQ_(BOOTSTRAP|BROKERS?|SERVERS?|PROFILE|CLUSTER)(_(BROKERS?|SERVERS?|LIST))?$/,
  KQ_ZOOKEEPER: /^KQ_(ZOO|ZK)(_?\w+)?$/,
} as const;

/** Variables of kq's own scripts, and Kubernetes service variables such as KQ_BROKER_PORT. */
const OTHERS = /^KQ_(TEST|BENCH)_|_(SERVICE|PORT)(_|$)/;

/**
 * The servers that a variable names.
 *
 * @returns `undefined` if it is not set.
 * @throws {UsageError} If it is empty, or if it is not set and a similarly named variable
 * is.
 */
export function serversOfEnvironment(
  process: Process,
  name: keyof typeof ALIASES,
): string | undefined {
  const text = process.env(name);
  if (text) return text;
  if (text === "") {
    throw new UsageError(
      `${name} is empty: set it to HOST:PORT, or unset it to use the default`,
    );
  }
  const meant = process.envNames().find((other) =>
    other.startsWith("KQ_") && !(other in ALIASES) && !OTHERS.test(other) &&
    (ALIASES[name].test(other) || nearestName(other, [name.toLowerCase()]))
  );
  if (meant === undefined) return undefined;
  throw new UsageError(
    `the environment has ${meant}, which kq does not read, did you mean ` +
      `${name}?`,
  );
}
