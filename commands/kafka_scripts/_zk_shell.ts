// What zkCli.sh and zookeeper-shell.sh share: flags, help and the connection.

import { parseProperties } from "../../core/platform/config/properties.ts";
import type { FlagRows, FlagValues } from "../../core/tools/cli/args/flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { jvmFlags } from "../../core/tools/cli/jaas_file.ts";
import { readNamedFile } from "../../core/tools/cli/read_text.ts";
import { runShell, SHELL_USAGE } from "../../core/tools/zookeeper/shell.ts";
import { CLIENT_VARIABLES } from "../../core/tools/zookeeper/zk.ts";
import {
  hostOfProperties,
  zkTlsFlags,
} from "../../core/tools/zookeeper/zk_tls.ts";

const WAIT_MS = 30_000;

export const shellDetails = `
Without a command, it runs each line of standard input, and exits with the code of the last one. The commands are:

${SHELL_USAGE.map((line) => `  ${line}`).join("\n")}`;

export const commandArgument = {
  name: "COMMAND",
  doc: "A command and its arguments",
  optional: true,
  many: true,
} as const;

export const shellFlags = {
  timeout: {
    kind: "whole",
    min: 1,
    value: "MS",
    doc: "How long to wait for a server (default 10000)",
  },
  waitforconnection: {
    kind: "switch",
    doc: `Raise the default of --timeout to ${WAIT_MS}`,
  },
  "client-configuration": {
    kind: "text",
    value: "FILE",
    doc:
      "zookeeper.client.secure and zookeeper.ssl.*, if they are not in CLIENT_JVMFLAGS",
  },
  ...zkTlsFlags,
} as const satisfies FlagRows;

/** @returns The exit code. */
export async function connectShell(
  context: CommandContext,
  flags: FlagValues<typeof shellFlags>,
  servers: string,
  words: readonly string[],
): Promise<number> {
  const path = flags["client-configuration"];
  const properties = new Map([
    ...jvmFlags(context, CLIENT_VARIABLES),
    ...path === undefined
      ? []
      : parseProperties(readNamedFile(context, path), path).texts,
  ]);
  const host = flags["zk-tls-config-file"] === undefined
    ? await hostOfProperties(context.host, properties)
    : context.host;
  const timeout = flags.timeout ??
    (flags.waitforconnection ? WAIT_MS : undefined);
  return await runShell({ ...context, host }, {
    ...flags,
    zookeeper: servers,
    auth: undefined,
    timeout,
  }, words);
}
