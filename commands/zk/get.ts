// kq zk get

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import {
  checkPath,
  dataFields,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";

const NEWLINE = new TextEncoder().encode("\n");

export default command({
  details: `
    Prints the raw data, followed by a newline on a terminal. The other output formats include the
    znode's metadata.`,
  args: [{ name: "PATH", doc: "A znode" }],
  flags: { ...outputFlags, ...zkFlags },
  permissions: null,
  examples: ["kq zk get /cluster/id", "kq zk get /brokers/ids/1 -o json"],
  run: (context, { flags, args }) => {
    const path = checkPath(args[0]);
    return withZooKeeper(context, flags, async (client) => {
      const { data, stat } = await client.get(path);
      if (flags.output === "table") {
        await context.out.bytes(data);
        if (context.out.isTerminal) await context.out.bytes(NEWLINE);
        return;
      }
      await printDocument(context.out, flags.output, {
        path,
        ...dataFields(data),
        ...statFields(stat),
      });
    });
  },
});
