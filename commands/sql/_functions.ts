// The --functions flag of the SQL commands.

import { encodeHex } from "../../core/platform/base/bytes.ts";
import { hash } from "../../core/platform/base/hash.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { SqlContext } from "../../core/processing/sql/engine/apply.ts";
import { withFunctions } from "../../core/processing/sql/functions/user_functions.ts";
import { fileUrlOf, resolvePath } from "../../core/platform/host/paths.ts";

export const functionFlags = {
  functions: {
    kind: "text",
    many: true,
    value: "FILE",
    doc: "Load user-defined functions from a TypeScript module",
  },
} as const;

/** Changes when the text of a module does. */
export function hashFunctions(
  { host }: CommandContext,
  paths: readonly string[],
): string {
  return paths.map((path) => encodeHex(hash("SHA-256", host.readFile(path))))
    .join();
}

/** Imports the modules, and returns a function that adds what they define. */
export async function loadFunctions(
  context: CommandContext,
  paths: readonly string[],
): Promise<(sqlContext: SqlContext) => SqlContext> {
  const modules = await Promise.all(paths.map((path) => {
    const absolute = resolvePath(context.process.workingDirectory, path);
    return import(fileUrlOf(absolute)).catch((error) => {
      throw new UsageError(`cannot load ${path}: ${error.message}`);
    });
  }));
  return (sqlContext) =>
    modules.reduce(
      (all, module, index) => withFunctions(all, module, paths[index]),
      sqlContext,
    );
}
