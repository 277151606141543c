// What the commands of ZooKeeper's command line client share: their call, and its arguments.

import type { ZooKeeperClient } from "../../client/zookeeper/zookeeper_client.ts";
import type { ZnodeWatcher } from "../../platform/coordination/znode_client.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import type { CommandContext } from "../cli/command.ts";
import { UsageError } from "../cli/usage_error.ts";
import { checkPath, childOf } from "./zk.ts";

/** A parsed command line, and the session that runs it. */
export interface ShellCall extends Pick<CommandContext, "out" | "note"> {
  readonly client: ZooKeeperClient;
  readonly args: readonly string[];
  /** Without their dash; a switch has the value `""`. */
  readonly options: Readonly<Partial<Record<string, string>>>;
  /** Set with `-w`. */
  readonly watch: ZnodeWatcher | undefined;
}

/** A path and its descendants in ZooKeeper's order: all children of a znode come before their own. */
export async function* subtree(
  { client, args: [root], watch }: ShellCall,
): AsyncGenerator<string> {
  await client.get(validPath(root), watch);
  yield root;
  const parents = [root];
  while (parents.length > 0) {
    const parent = parents.pop()!;
    const found = await client.children(parent, watch).catch(ignoreMissing);
    const paths = (found?.names ?? []).sort().map((name) =>
      childOf(parent, name)
    );
    yield* paths;
    for (const path of paths.reverse()) parents.push(path);
  }
}

export function ignoreMissing(error: unknown): null {
  if (isZkError(error, "NO_NODE")) return null;
  throw error;
}

export function validPath(path: string): string {
  if (!path.startsWith("/")) {
    throw new UsageError("Path must start with / character");
  }
  if (/.\/$/.test(path)) {
    throw new UsageError("Path must not end with / character");
  }
  return checkPath(path);
}

export function integer(text: string): number {
  if (/^-?\d{1,15}$/.test(text)) return Number(text);
  throw new UsageError(`expected a whole number, got ${JSON.stringify(text)}`);
}
