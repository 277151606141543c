// Warns of the variables that have an effect in every package but the compiled executable.

import { isCompiled } from "../../platform/host/deno/runtime.ts";
import type { Process } from "../../platform/host/host.ts";

/** The values that would have an effect. */
const VARIABLES = {
  DENO_V8_FLAGS: /\S/,
  NODE_OPTIONS: /(^|\s)(-r|--require|--import)\b/,
  OTEL_DENO: /^(true|1)$/i,
};

type Variable = keyof typeof VARIABLES;

/** Whether the environment asks for the variable's effect. */
export function isRequested(process: Process, name: Variable): boolean {
  return VARIABLES[name].test(process.env(name) ?? "");
}

/** One warning for each of these variables that is set in vain. */
export function ignoredVariables(
  process: Process,
  ...names: Variable[]
): string[] {
  return names.filter((name) => isCompiled() && isRequested(process, name)).map(
    (name) =>
      `${name} has no effect on an executable from \`deno compile\`: use the npm package, the Debian package, the image or the self-extracting executable`,
  );
}
