// kq zk create

import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import { ExitError, UsageError } from "../../core/tools/cli/usage_error.ts";
import type { ClientCreateMode } from "../../core/client/zookeeper/operations.ts";
import {
  OPEN_ACL,
  type ZooKeeperClient,
} from "../../core/client/zookeeper/zookeeper_client.ts";
import {
  isZkError,
  ZkError,
} from "../../core/platform/wire/zookeeper/errors.ts";
import {
  checkPath,
  dataOf,
  parseAcl,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { validateWrite } from "./_dry_run.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const FLAGS = {
  stdin: { kind: "switch", doc: "Read the data from standard input" },
  parents: { kind: "switch", short: "p", doc: "Create missing parent znodes" },
  "if-not-exists": { kind: "switch", doc: "Do not fail if the znode exists" },
  ephemeral: {
    kind: "switch",
    short: "e",
    doc: "Ephemeral znode: exists until this command is stopped",
  },
  sequential: {
    kind: "switch",
    short: "s",
    doc: "Append the parent's sequence number to the name",
  },
  container: {
    kind: "switch",
    doc: "Container znode: deleted after its last child is deleted",
  },
  ttl: {
    kind: "duration",
    value: "TIME",
    doc: "Delete the znode after it is unchanged for this long",
  },
  acl: {
    kind: "text",
    many: true,
    value: "SCHEME:ID:cdrwa",
    doc: "An ACL entry (default: all permissions for anyone)",
  },
  ...dryRunFlags,
  ...outputFlags,
  ...zkFlags,
} as const;

export default command({
  details: `
    Prints the path of the created znode.`,
  args: [
    { name: "PATH", doc: "A znode" },
    {
      name: "DATA",
      doc: "The znode's data",
      optional: true,
      allowsEmpty: true,
    },
  ],
  flags: FLAGS,
  permissions: null,
  noUndo: "kq coordinator backup saves the znodes first",
  examples: [
    "kq zk create /app/config '{}' --parents",
    "kq zk create /app/lock- --sequential --ephemeral",
  ],
  finishesItself: true,
  run: async (context, { flags, args }) => {
    const path = flags.sequential ? args[0] : checkPath(args[0]);
    const mode = modeOf(flags);
    const acl = flags.acl.length > 0 ? parseAcl("--acl", flags.acl) : undefined;
    if (flags.stdin && args[1] !== undefined) {
      throw new UsageError(
        "the data is given twice: --stdin, and as an argument",
      );
    }
    const data = args[1] === undefined && !flags.stdin
      ? new Uint8Array(0)
      : await dataOf(context, args[1]);
    return await withZooKeeper(context, flags, async (client) => {
      if (flags["dry-run"]) {
        return await preview(context, client, { path, mode, data }, flags);
      }
      if (flags.parents && await makeParents(client, path)) {
        warnIgnored(
          context,
          flags,
          ["acl"],
          "on parents; those that --parents creates are open to anyone",
        );
      }
      try {
        const znode = { path, data, mode, acl, ttlMs: flags.ttl };
        const made = await client.create(znode);
        await print(context, flags.output, made);
      } catch (error) {
        if (!flags["if-not-exists"] || !isZkError(error, "NODE_EXISTS")) {
          throw error;
        }
        return;
      }
      if (flags.ephemeral) return await hold(context, client);
    });
  },
});

function modeOf(
  flags: {
    readonly ephemeral: boolean;
    readonly sequential: boolean;
    readonly container: boolean;
    readonly ttl: number | undefined;
  },
): ClientCreateMode {
  const kinds = [flags.ephemeral, flags.container, flags.ttl !== undefined];
  if (kinds.filter((isChosen) => isChosen).length > 1) {
    throw new UsageError(
      "--ephemeral, --container and --ttl are mutually exclusive",
    );
  }
  if (flags.container) {
    if (!flags.sequential) return "container";
    throw new UsageError("a container cannot be sequential");
  }
  if (flags.ttl !== undefined) {
    return flags.sequential ? "ttlSequential" : "ttl";
  }
  if (flags.ephemeral) {
    return flags.sequential ? "ephemeralSequential" : "ephemeral";
  }
  return flags.sequential ? "persistentSequential" : "persistent";
}

/** @throws {ZkError} If the znode exists, its parent does not, or an ACL denies it. */
async function preview(
  context: CommandContext,
  client: ZooKeeperClient,
  { path, mode, data }: {
    path: string;
    mode: ClientCreateMode;
    data: Uint8Array | null;
  },
  flags: {
    readonly parents: boolean;
    readonly sequential: boolean;
    readonly "if-not-exists": boolean;
  },
): Promise<void> {
  if (!flags.sequential && await client.exists(path) !== null) {
    if (flags["if-not-exists"]) {
      return noteDryRun(context, `keep ${path}, which exists`);
    }
    throw new ZkError("NODE_EXISTS", path);
  }
  const missing: string[] = [];
  for (const parent of parentsOf(path)) {
    if (await client.exists(parent) !== null) continue;
    if (!flags.parents) throw new ZkError("NO_NODE", parent);
    missing.push(parent);
  }
  await validateWrite(client, {
    kind: "create",
    path: missing[0] ?? path,
    data,
    acl: OPEN_ACL,
    mode: flags.sequential ? "persistentSequential" : "persistent",
  });
  for (const parent of missing) {
    noteDryRun(context, `create the parent ${parent}`);
  }
  noteDryRun(
    context,
    `create the ${mode} znode ${path} with ${data?.length ?? 0} bytes`,
  );
}

/** From the top down, without the root. */
function parentsOf(path: string): string[] {
  const parts = path.slice(1).split("/").slice(0, -1);
  return parts.map((_, index) => `/${parts.slice(0, index + 1).join("/")}`);
}

/** @returns Whether any parent was missing. */
async function makeParents(
  client: ZooKeeperClient,
  path: string,
): Promise<boolean> {
  let hasCreated = false;
  for (const parent of parentsOf(path)) {
    try {
      await client.create({ path: parent, data: null, mode: "persistent" });
      hasCreated = true;
    } catch (error) {
      if (!isZkError(error, "NODE_EXISTS")) throw error;
    }
  }
  return hasCreated;
}

async function print(
  { out }: CommandContext,
  output: Parameters<typeof printDocument>[1],
  { path, stat }: Awaited<ReturnType<ZooKeeperClient["create"]>>,
): Promise<void> {
  if (output === "table") await out.line(path);
  else await printDocument(out, output, { path, ...statFields(stat) });
  await out.flush();
}

/** Keeps the session open until the command is stopped. */
async function hold(
  { interrupted, note }: CommandContext,
  client: ZooKeeperClient,
): Promise<number> {
  note("held until this command is stopped");
  const isExpired = await new Promise<boolean>((done) => {
    client.onState((state) => state === "expired" && done(true));
    if (interrupted.aborted) done(false);
    interrupted.addEventListener("abort", () => done(false));
  });
  if (isExpired) {
    throw new ExitError(ExitCode.UNREACHABLE, "the session has expired");
  }
  return interrupted.reason === "SIGINT" ? ExitCode.INTERRUPTED : ExitCode.DONE;
}
