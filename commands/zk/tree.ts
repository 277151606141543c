// kq zk tree

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import {
  printable,
  printRows,
  type Row,
} from "../../core/tools/cli/formats/rows.ts";
import {
  checkPath,
  nameOf,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { type VisitedZnode, walk } from "./_znode_walk.ts";

export default command({
  details: `
    Prints one line per znode, with its data size and whether it is ephemeral.`,
  args: [{ name: "PATH", doc: "A znode (default /)", optional: true }],
  flags: {
    depth: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Maximum depth below the znode (default all)",
    },
    ...outputFlags,
    ...zkFlags,
  },
  permissions: null,
  examples: ["kq zk tree /brokers --depth 2", "kq zk tree / -o ndjson"],
  run: (context, { flags, args }) => {
    const path = checkPath(args[0] ?? "/");
    return withZooKeeper(context, flags, async (client) => {
      const znodes = walk(client, path, flags.depth);
      if (flags.output === "table") {
        for await (const znode of znodes) {
          await context.out.line(treeLine(znode));
        }
        return;
      }
      const rows: Row[] = [];
      for await (const { path, stat } of znodes) {
        rows.push({ path, ...(stat === null ? {} : statFields(stat)) });
      }
      await printRows(context.out, flags.output, {
        columns: [
          { field: "path" },
          { field: "version" },
          { field: "dataBytes" },
          { field: "childCount" },
          { field: "ephemeralOwner" },
          { field: "modified", wide: true },
        ],
        nameField: "path",
        rows,
      });
    });
  },
});

function treeLine({ path, depth, stat }: VisitedZnode): string {
  const name = depth === 0 ? path : nameOf(path);
  const remarks: string[] = [];
  if (stat === null) remarks.push("no read permission");
  else if (stat.dataLength > 0) remarks.push(`${stat.dataLength} bytes`);
  if (stat !== null && stat.ephemeralOwner !== 0n) {
    const { ephemeralOwner } = statFields(stat);
    remarks.push(`of session ${ephemeralOwner}`);
  }
  const remark = remarks.length > 0 ? `  (${remarks.join(", ")})` : "";
  return `${"  ".repeat(depth)}${printable(name)}${remark}`;
}
