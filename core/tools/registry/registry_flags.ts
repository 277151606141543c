// The flags that enable the schema registry in the commands that start brokers.

import type { FlagValues } from "../cli/args/flags.ts";
import { USUAL_REGISTRY_PORT } from "../../platform/config/broker/registry_listeners.ts";

export const servedRegistryFlags = {
  registry: {
    kind: "switch",
    doc:
      `Serve the schema registry: schema.registry.listeners=127.0.0.1:${USUAL_REGISTRY_PORT}`,
  },
  "registry-port": {
    kind: "whole",
    min: 1,
    max: 65_000,
    value: "PORT",
    doc: "Same as --registry, on another port",
  },
} as const;

type Flags = FlagValues<typeof servedRegistryFlags>;

/** `undefined` if the flags do not enable the registry. */
export function registryPort(flags: Flags): number | undefined {
  return flags["registry-port"] ??
    (flags.registry ? USUAL_REGISTRY_PORT : undefined);
}

/** The flags as values of `--override`. */
export function registryOverrides(flags: Flags): string[] {
  const port = registryPort(flags);
  return port === undefined
    ? []
    : [`schema.registry.listeners=127.0.0.1:${port}`];
}
