// Loads a stream application: a TypeScript or JavaScript module whose default export is
// a topology.

import {
  type ImportFailure,
  importFailureOf,
  importProject,
} from "../../core/platform/host/deno/project/import_project.ts";
import { ignoredVariables } from "../../core/tools/cli/ignored_variables.ts";
import { shareSignals } from "../../core/platform/host/deno/signals.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { readText } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { Hooks } from "../../core/processing/streams/runtime/hooks.ts";
import type { Topology } from "../../core/processing/streams/topology/topology.ts";
import { TopologyError } from "../../core/processing/streams/topology/topology_error.ts";
import { urlOf } from "../../core/platform/host/deno/worker.ts";
import { resolvePath } from "../../core/platform/host/paths.ts";

/** The exports of an application's file. */
export interface StreamsProgram {
  readonly topology: Topology;
  /** Its `config` export, keyed by Kafka setting. */
  readonly config: Readonly<Record<string, string>>;
  /** Its export `hooks`. */
  readonly hooks: Hooks;
}

const ADVICE: Readonly<Record<ImportFailure["kind"], string>> = {
  invalidSource: "",
  missingExport: "; if that name is a type, re-export it with `export type`",
  other:
    "; if Node loads this project, start it there with createStreams from the npm package kq",
};

/** @throws {UsageError} With the file and the problem. */
export async function loadProgram(
  context: CommandContext,
  file: string,
): Promise<StreamsProgram> {
  const path = resolvePath(context.process.workingDirectory, file);
  // A file that cannot be read gets the same error as in every command.
  await readText(context, path);
  for (
    const line of ignoredVariables(
      context.process,
      "DENO_V8_FLAGS",
      "NODE_OPTIONS",
      "OTEL_DENO",
    )
  ) context.note(line);
  shareSignals();
  const loaded = await importProject(
    path,
    urlOf("core/platform/host/deno/project/project_thread.ts"),
    await import("../../library.ts"),
  )
    .catch((error) => {
      const { kind, reason } = importFailureOf(error);
      const advice = error instanceof TopologyError ? "" : ADVICE[kind];
      throw new UsageError(`${file}: ${reason}${advice}`);
    }) as Partial<StreamsProgram> & {
      default?: Topology & { build?(): Topology };
    };
  const topology = loaded.default?.build?.() ?? loaded.default;
  if (typeof topology?.describe !== "function" || !topology.plan) {
    throw new UsageError(
      `${file}: expected a topology as its default export, as in ` +
        `"export default builder.build()"`,
    );
  }
  return { topology, config: loaded.config ?? {}, hooks: loaded.hooks ?? {} };
}
