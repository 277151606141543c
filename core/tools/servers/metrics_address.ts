// `--metrics`: the address on which a long-running command serves its metrics.

import { checkPort, isStrictEnvironment } from "../../platform/config/ports.ts";
import type { Address } from "../../platform/host/host.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";

const PORT_MAX = 65535;

/** @param count How many consecutive ports are needed. */
export function metricsAddress(
  text: string | undefined,
  count: number,
): Address | null {
  if (text === undefined) return null;
  const [, host = "127.0.0.1", digits] =
    /^(?:\[?(.*?)\]?:)?(\d+)$/.exec(text) ?? [];
  const port = Number(digits);
  if (port > 0 && port + count - 1 <= PORT_MAX) return { host, port };
  throw new UsageError(
    `--metrics: expected a port or HOST:PORT, got ${JSON.stringify(text)}`,
  );
}

/** Warns if other machines can reach the port; in strict mode, it throws. */
export function checkMetricsPort(
  context: CommandContext,
  name: "streams metrics port" | "backup metrics port" | "capture metrics port",
  address: Address,
): void {
  const warning = checkPort(
    name,
    { ...address, authentication: "none" },
    isStrictEnvironment((variable) => context.process.env(variable)),
  );
  if (warning) context.note(warning);
}
