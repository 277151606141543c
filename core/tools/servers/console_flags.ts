// The flags that enable the web console in the commands that start brokers.

import type { FlagValues } from "../cli/args/flags.ts";
import { USUAL_HTTP_PORT } from "../../platform/config/broker/http_listeners.ts";

export const consoleFlags = {
  console: {
    kind: "switch",
    doc:
      `Serve the console, metrics and health: http.listeners=127.0.0.1:${USUAL_HTTP_PORT}`,
  },
  "console-port": {
    kind: "whole",
    min: 1,
    max: 65_000,
    value: "PORT",
    doc: "Same as --console, on another port",
  },
} as const;

/** `undefined` if the flags do not enable the console. */
export function consolePort(
  flags: FlagValues<typeof consoleFlags>,
): number | undefined {
  return flags["console-port"] ?? (flags.console ? USUAL_HTTP_PORT : undefined);
}

/** The flags as values of `--override`. */
export function consoleOverrides(
  flags: FlagValues<typeof consoleFlags>,
): string[] {
  const port = consolePort(flags);
  return port === undefined ? [] : [`http.listeners=127.0.0.1:${port}`];
}
