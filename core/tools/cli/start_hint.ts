// The hint for a user who has not started a broker yet.

import { HostError } from "../../platform/host/host.ts";

/** Where `kq broker start` listens without a configuration. */
const DEFAULT_ADDRESS = /^(127\.0\.0\.1|localhost):9092$/;

/** A suffix for the message of a failed connection; empty unless nothing listens at the default address. */
export function startHint(
  addresses: readonly string[],
  failure: Error | null,
): string {
  return failure instanceof HostError && failure.kind === "refused" &&
      addresses.length === 1 && DEFAULT_ADDRESS.test(addresses[0])
    ? "; start a broker with kq broker start, or name another with --bootstrap-server"
    : "";
}
