// For a command that runs another command, and reads its output.

import type { Process } from "../../platform/host/host.ts";

/** The same process, with some members replaced. */
export function withOverrides(
  process: Process,
  overrides: Partial<Process>,
): Process {
  return new Proxy(process, {
    get(target, name) {
      if (name in overrides) return Reflect.get(overrides, name);
      const value = Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}
