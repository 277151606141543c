// kq zk ls

import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import { isZkError } from "../../core/platform/wire/zookeeper/errors.ts";
import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import {
  checkPath,
  childOf,
  IN_FLIGHT_MAX,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";

export default command({
  details: `
    With -o wide, csv or a JSON format, also shows each child's metadata.`,
  args: [{ name: "PATH", doc: "A znode (default /)", optional: true }],
  flags: { ...outputFlags, ...zkFlags },
  permissions: null,
  examples: [
    "kq zk ls /brokers/ids",
    "kq zk ls /brokers/topics -o json -z zk1:2181,zk2:2181/kafka",
  ],
  run: (context, { flags, args }) => {
    const path = checkPath(args[0] ?? "/");
    return withZooKeeper(context, flags, async (client) => {
      const { names } = await client.children(path);
      names.sort();
      const isBrief = flags.output === "table" || flags.output === "name";
      const rows = isBrief
        ? names.map((name) => ({ name, path: childOf(path, name) }))
        : await describedRows(client, path, names);
      await printRows(context.out, flags.output, {
        columns: [
          { field: "name" },
          { field: "version", wide: true },
          { field: "dataBytes", wide: true },
          { field: "childCount", wide: true },
          { field: "ephemeralOwner", wide: true },
          { field: "modified", wide: true },
        ],
        nameField: "path",
        rows,
      });
    });
  },
});

async function describedRows(
  client: ZooKeeperClient,
  path: string,
  names: readonly string[],
) {
  const rows = await mapConcurrently(names, IN_FLIGHT_MAX, async (name) => {
    const child = childOf(path, name);
    try {
      const stat = await client.exists(child);
      return stat === null ? null : { name, path: child, ...statFields(stat) };
    } catch (error) {
      // The child may be listed, but not read.
      if (isZkError(error, "NO_AUTH")) return { name, path: child };
      throw error;
    }
  });
  return rows.filter((row) => row !== null);
}
