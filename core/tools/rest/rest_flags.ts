// How the commands that start brokers enable the REST server.

import type { RestFeatureOptions } from "../../broker/features/rest/feature.ts";
import { USUAL_REST_PORT } from "../../platform/config/broker/rest_listeners.ts";
import type { FlagValues } from "../cli/args/flags.ts";

export const servedRestFlags = {
  rest: {
    kind: "switch",
    doc:
      `Produce and consume over HTTP: rest.listeners=127.0.0.1:${USUAL_REST_PORT}`,
  },
  "rest-port": {
    kind: "whole",
    min: 1,
    max: 65_000,
    value: "PORT",
    doc: "Same as --rest, on another port",
  },
} as const;

type Flags = FlagValues<typeof servedRestFlags>;

/** `undefined` if the flags do not enable the REST server. */
export function restPort(flags: Flags): number | undefined {
  return flags["rest-port"] ?? (flags.rest ? USUAL_REST_PORT : undefined);
}

/** The flags as values of `--override`. */
export function restOverrides(flags: Flags): string[] {
  const port = restPort(flags);
  return port === undefined ? [] : [`rest.listeners=127.0.0.1:${port}`];
}

/** Loads the server's code when a broker needs it. */
export const createRestServer: RestFeatureOptions["createRestServer"] = async (
  options,
) => new (await import("./rest_server.ts")).RestServer(options);
