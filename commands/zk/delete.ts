// kq zk delete

import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import { command, type CommandContext } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import {
  isZkError,
  ZkError,
} from "../../core/platform/wire/zookeeper/errors.ts";
import { errorField, reportItems } from "../../core/tools/cli/item_errors.ts";
import { requireConfirmation } from "../../core/tools/cli/confirmation.ts";
import {
  checkPath,
  IN_FLIGHT_MAX,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { walk } from "./_znode_walk.ts";
import { validateWrite } from "./_dry_run.ts";

const ANY_VERSION = -1;

export default command({
  details: `
    Asks for confirmation on a terminal; otherwise needs --yes.`,
  args: [{ name: "PATH", doc: "A znode", many: true }],
  flags: {
    recursive: {
      kind: "switch",
      short: "r",
      doc: "Also delete all descendants",
    },
    version: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Only if the data has this version (otherwise exits with 3)",
    },
    yes: { kind: "switch", short: "y", doc: "Do not ask for confirmation" },
    "if-exists": {
      kind: "switch",
      doc: "Do not fail if a znode does not exist",
    },
    "dry-run": { kind: "switch", doc: "Show what would be deleted" },
    ...outputFlags,
    ...zkFlags,
  },
  permissions: null,
  noUndo: "kq coordinator backup saves the znodes first",
  examples: [
    "kq zk delete /app/lock --yes",
    "kq zk delete -r /old --dry-run",
  ],
  run: (context, { flags, args }) => {
    const paths = args.map(checkPath);
    if (paths.includes("/")) throw new UsageError("the root cannot be deleted");
    if (flags.recursive && flags.version !== undefined) {
      throw new UsageError(
        "--version applies to one znode and cannot be used with --recursive",
      );
    }
    return withZooKeeper(context, flags, async (client) => {
      const items = await plan(client, paths, flags);
      const found = items.filter(({ error }) => error === null);
      const parents = new Set(
        found.map(({ name }) => name.slice(0, name.lastIndexOf("/"))),
      );
      if (!flags["dry-run"] && found.length > 0) {
        await confirmDeletion(context, flags.yes, found);
      }
      const version = flags.version ?? ANY_VERSION;
      await deleteAll(
        found,
        (path) =>
          flags["dry-run"]
            ? validateDelete(client, { path, version }, parents.has(path))
            : client.delete(path, version),
      );
      const shown = items.filter(({ error }) =>
        !(flags["if-exists"] && isZkError(error, "NO_NODE"))
      );
      await printRows(context.out, flags.output, {
        columns: [{ field: "path" }, { field: "deleted" }],
        nameField: "path",
        rows: shown.map(({ name, error }) => ({
          path: name,
          deleted: error === null && !flags["dry-run"],
          ...errorField(error),
        })),
      });
      return reportItems(context, shown);
    });
  },
});

interface Item {
  readonly name: string;
  error: Error | null;
}

/** The znodes to delete, children before parents. */
async function plan(
  client: ZooKeeperClient,
  paths: readonly string[],
  { recursive }: { readonly recursive: boolean },
): Promise<Item[]> {
  const items = new Map<string, Item>();
  for (const path of paths) {
    try {
      const below = [path];
      if (recursive) {
        below.pop();
        for await (const znode of walk(client, path)) {
          if (znode.stat === null) throw new ZkError("NO_AUTH", znode.path);
          below.push(znode.path);
        }
      }
      for (const name of below.reverse()) {
        items.set(name, { name, error: null });
      }
    } catch (error) {
      if (!isZkError(error, "NO_NODE", "NO_AUTH")) throw error;
      items.set(path, { name: path, error });
    }
  }
  return [...items.values()];
}

function confirmDeletion(
  context: CommandContext,
  yes: boolean,
  items: readonly Item[],
): Promise<void> {
  const list = items.length > 5
    ? `${items.length} znodes`
    : items.map(({ name }) => name).join(", ");
  return requireConfirmation(context, yes, `Delete ${list}?`);
}

/** @param losesChildren Whether the command would delete children of the znode first. */
async function validateDelete(
  client: ZooKeeperClient,
  znode: { readonly path: string; readonly version: number },
  losesChildren: boolean,
): Promise<void> {
  await validateWrite(client, { kind: "delete", ...znode }).catch((error) => {
    if (!losesChildren || !isZkError(error, "NOT_EMPTY")) throw error;
  });
}

/** Pipelines the requests, which are executed in order. */
async function deleteAll(
  items: readonly Item[],
  remove: (path: string) => Promise<void>,
): Promise<void> {
  await mapConcurrently(items, IN_FLIGHT_MAX, async (item) => {
    try {
      await remove(item.name);
    } catch (error) {
      const isRejection = isZkError(
        error,
        "NO_NODE",
        "NO_AUTH",
        "NOT_EMPTY",
        "BAD_VERSION",
        "BAD_ARGUMENTS",
      );
      if (!isRejection) throw error;
      item.error = error;
    }
  });
}
