// Shared code of the `kq mirror` commands: reads flows from a file, from flags, or from
// both.

import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  type FlagRows,
  type FlagValues,
  listingFlags,
} from "../../core/tools/cli/args/flags.ts";
import { provisionsOf, readNamedFile } from "../../core/tools/cli/read_text.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  parseProperties,
  type Properties,
} from "../../core/platform/config/properties.ts";
import { flowConfig } from "../../core/tools/mirror/flow_config.ts";
import { type Flow, readFlows } from "../../core/tools/mirror/flows.ts";
import { FlowClients } from "../../core/tools/mirror/clients.ts";
import { retentionWarning } from "../../core/tools/mirror/topic_settings.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { provideValues } from "../../core/platform/config/providers.ts";
import {
  checkNamed,
  type FlowStatus,
  hiddenStateTopic,
  survey,
} from "../../core/tools/mirror/flow_status.ts";
import { parsePairs } from "../../core/tools/cli/args/key_values.ts";
import { sayingWaits } from "../../core/tools/connection/wait_reporter.ts";
import {
  incompleteIfHidden,
  probesOf,
  reportHidden,
} from "../../core/tools/access/visibility.ts";

export const fileArgument = {
  name: "FILE",
  doc: "A MirrorMaker 2 properties file; without it, --from and --to define " +
    "one flow that mirrors everything and keeps topic names",
  optional: true,
} as const;

export const flowFlags = {
  from: {
    kind: "text",
    value: "CLUSTER",
    doc: "Source cluster: an alias in FILE, or [NAME=]HOST:PORT,…",
  },
  to: {
    kind: "text",
    also: ["clusters"],
    value: "CLUSTER",
    doc: "Target cluster: aliases in FILE, or [NAME=]HOST:PORT,…",
  },
  topics: {
    kind: "text",
    value: "PATTERN,…",
    doc: "Topics to mirror (default all)",
  },
  groups: {
    kind: "text",
    value: "PATTERN,…",
    doc: "Groups to mirror (default all)",
  },
  acls: {
    kind: "switch",
    doc:
      "Mirror the ACLs of single topics, except Write (with FILE, on unless the file disables it)",
  },
  "all-acls": {
    kind: "switch",
    doc:
      "Also mirror Write and group ACLs, and with all topics the other ACLs, users and quotas (FILE needs mirror.all=true)",
  },
  set: {
    kind: "text",
    many: true,
    value: "KEY=VALUE",
    doc: "Any setting of the file, such as source.security.protocol=SSL",
  },
} as const satisfies FlagRows;

export const statusFlags = {
  ...flowFlags,
  topic: {
    kind: "text",
    short: "t",
    many: true,
    value: "TOPIC",
    doc: "Only this topic",
  },
  "allow-hidden": listingFlags["allow-hidden"],
  timeout: connectionFlags.timeout,
} as const satisfies FlagRows;

export const transferFlags = {
  compression: {
    kind: "choice",
    short: "z",
    of: flowConfig.rows.compression.oneOf,
    value: "CODEC",
    doc: "Compress uncompressed batches for the transfer",
  },
  rate: {
    kind: "text",
    value: "RATE",
    doc: "Bandwidth limit for fetching and sending combined, such as 30MB/s",
  },
} as const satisfies FlagRows;

export const confirmFlags = {
  yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
  "dry-run": {
    kind: "switch",
    doc: "Show the estimated cost; change nothing",
  },
} as const satisfies FlagRows;

type FlowFlags = FlagValues<typeof flowFlags> & {
  readonly compression?: string;
};

export function flowsOf(
  context: CommandContext,
  flags: FlowFlags,
  path: string | undefined,
): Flow[] {
  const file = path === undefined ? propertiesOf(flags) : fileOf(context, path);
  const put = (flag: string, key: string, text: string | undefined) => {
    if (text === undefined) return;
    const ofFlows = [...file.texts.keys()].filter((each) =>
      each.replace(/^.+->[^.]+\./, "") === key
    );
    for (const each of [key, ...ofFlows]) {
      file.texts.set(each, text);
      file.positions.set(each, { source: flag });
    }
  };
  put("--topics", "topics", flags.topics);
  put("--groups", "groups", flags.groups);
  put("--compression", "compression", flags.compression);
  put("--acls", "sync.topic.acls.enabled", flags.acls ? "true" : undefined);
  if (flags["all-acls"]) {
    put("--all-acls", "sync.topic.acls.enabled", "true");
    put("--all-acls", "mirror.all.acls", "true");
  }
  for (const [key, text] of parsePairs("--set", flags.set)) {
    put("--set", key, text);
  }
  provideValues(file, provisionsOf(context), { isOnDemand: true });
  const flows = readFlows(file, (line) => context.note(line));
  return path === undefined ? flows : chosen(flows, flags, path);
}

function fileOf(context: CommandContext, path: string): Properties {
  const file = parseProperties(readNamedFile(context, path), path);
  for (const line of file.doubts) context.note(line);
  return file;
}

function propertiesOf({ from, to }: FlowFlags): Properties {
  if (from === undefined || to === undefined) {
    throw new UsageError(
      "specify a mirror configuration file, or two clusters: --from " +
        "HOST:PORT --to HOST:PORT",
    );
  }
  const clusterOf = (text: string, alias: string) =>
    text.includes("=") ? text.split("=", 2) : [alias, text];
  const [source, target] = [clusterOf(from, "source"), clusterOf(to, "target")];
  return {
    positions: new Map(),
    texts: new Map([
      ["clusters", `${source[0]},${target[0]}`],
      [`${source[0]}.bootstrap.servers`, source[1]],
      [`${target[0]}.bootstrap.servers`, target[1]],
      [`${source[0]}->${target[0]}.enabled`, "true"],
      ["replication.policy.class", "IdentityReplicationPolicy"],
      ["mirror.all", "true"],
      ["mirror.all.acls", "false"],
      ["sync.topic.acls.enabled", "false"],
    ]),
  };
}

function chosen(
  flows: readonly Flow[],
  { from, to }: FlowFlags,
  path: string,
): Flow[] {
  const isAmong = (alias: string, names: string | undefined) =>
    names?.split(/[, ]+/).includes(alias) ?? true;
  const some = flows.filter(({ source, target }) =>
    isAmong(source.alias, from) && isAmong(target.alias, to)
  );
  if (some.length > 0) return some;
  throw new UsageError(
    `${path} has no flow ${from ?? "…"}->${to ?? "…"}: it has ${
      flows.map(({ name }) => name).join(", ")
    }`,
  );
}

/** @throws {UsageError} If there are several. */
export function onlyFlow(flows: readonly Flow[]): readonly Flow[] {
  if (flows.length === 1) return flows;
  const [{ source, target }] = flows;
  throw new UsageError(
    `choose one of ${flows.map(({ name }) => name).join(", ")}, such as ` +
      `--from ${source.alias} --to ${target.alias}`,
  );
}

export type Surveyed = FlowStatus & { readonly clients: FlowClients };

/** Runs `use` with the status of the flows, and closes their connections. */
export async function withSurveys<T>(
  context: CommandContext,
  flows: readonly Flow[],
  flags: FlagValues<typeof statusFlags> & { readonly isUrgent?: boolean },
  use: (surveys: Surveyed[]) => Promise<T>,
): Promise<T> {
  const allClients = flows.map((flow) =>
    new FlowClients(context.host, flow, flags.timeout)
  );
  try {
    const surveys = await Promise.all(allClients.map(async (clients) => ({
      clients,
      ...await sayingWaits(
        context,
        clients.source.cluster,
        () => survey(clients, flags.topic, flags.isUrgent),
      ),
    })));
    for (const each of surveys) {
      await checkVisible(context, each, flags.topic);
      const unknown = await hiddenStateTopic(each.clients, each.topics);
      if (unknown !== null) reportHidden(context, unknown);
    }
    checkNamed(flags.topic, surveys.flatMap(({ topics }) => topics));
    return await use(surveys);
  } finally {
    for (const clients of allClients) clients.close();
  }
}

/** A topic that ACLs hide would look deleted, or not be checked at all. */
async function checkVisible(
  context: CommandContext,
  { clients: { source, target, flow }, sourceError }: Surveyed,
  named: readonly string[],
): Promise<void> {
  const names = named.length > 0 ? named : flow.config.topics.flatMap(probesOf);
  if (sourceError === null) {
    await incompleteIfHidden(context, source, "topics", {
      args: names,
      isRegex: false,
    });
  }
  const copies = names.map((name) => flow.names.copyOf(name));
  await incompleteIfHidden(context, target, "topics", {
    args: copies,
    isRegex: false,
  });
}

/**
 * @throws If a source is unreachable or nothing was found, so that this does not look
 *   like success.
 */
export function checkSources(
  surveys: readonly FlowStatus[],
  found: readonly unknown[],
): void {
  for (const { sourceError } of surveys) {
    if (sourceError !== null) throw sourceError;
  }
  if (found.length > 0) return;
  throw new ExitError(
    ExitCode.NOT_FOUND,
    "the source has no topic that the mirror selects",
  );
}

/** Warns of mirror topics that delete records before their source does. */
export function noteRetention(
  context: CommandContext,
  { clients: { flow }, topics }: Surveyed,
): void {
  const found = topics.flatMap(({ topic, original, copy, state }) => {
    if (original === null || copy === null || state !== "mirroring") return [];
    return retentionWarning(flow, topic, original.settings, copy.settings) ??
      [];
  });
  if (found.length === 0) return;
  const more = found.length === 1 ? "" : ` (and ${found.length - 1} more)`;
  context.note(printable(found[0] + more));
}
