// Flags shared by the commands that start brokers.

import { commandLine } from "../../platform/base/command_call.ts";
import type { CommandContext } from "../cli/command.ts";
import { readText, sourceName } from "../cli/read_text.ts";
import type { ClientNet } from "../../platform/host/host.ts";

export const faultFlags = {
  faults: {
    kind: "switch",
    doc: "Allow kq fault, for tests only: fault.injection.enable=true",
  },
} as const;

export const applyFlags = {
  apply: {
    kind: "text",
    value: "FILE",
    doc: "Apply this file, as kq apply does, before reporting ready",
  },
} as const;

/** What `--faults` stands for, in the form of `--override`. */
export function faultOverrides(flags: { readonly faults: boolean }): string[] {
  return flags.faults ? ["fault.injection.enable=true"] : [];
}

export type StartupApply = (
  bootstrapServers: string,
  net?: ClientNet,
) => Promise<void>;

/** Parses the file of `--apply` now, so that a mistake in it starts no broker. */
export async function prepareApply(
  context: CommandContext,
  path: string | undefined,
): Promise<StartupApply | null> {
  if (path === undefined) return null;
  const { parseDefinition } = await import(
    "../apply/definition.ts"
  );
  const { applyAtStartup, describeChange } = await import("../apply/apply.ts");
  const { topicHarms } = await import("../apply/topic_harms.ts");
  const { createAdmin } = await import("../../client/admin.ts");
  const file = await parseDefinition(
    await readText(context, path),
    sourceName(path),
  );
  return async (bootstrapServers, net = context.host.net) => {
    const admin = createAdmin({ ...context.host, net }, {
      "bootstrap.servers": bootstrapServers,
    });
    try {
      // No user can accept harm here, and a failed start would be an outage.
      await applyAtStartup(context, admin, file, async (change) => {
        const [harm] = await topicHarms(context, admin, [change]);
        if (harm === undefined) return false;
        context.note(
          `warning: --apply skips "${
            describeChange(change)
          }", because it may ${harm}; to accept that, run ${
            commandLine({
              command: "apply",
              args: [path],
              flags: { yes: true },
            })
          }`,
        );
        return true;
      });
    } finally {
      admin.close();
    }
  };
}
