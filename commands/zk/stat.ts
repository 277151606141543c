// kq zk stat

import { command } from "../../core/tools/cli/command.ts";
import { outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import { ZkError } from "../../core/platform/wire/zookeeper/errors.ts";
import {
  checkPath,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";

export default command({
  args: [{ name: "PATH", doc: "A znode" }],
  flags: { ...outputFlags, ...zkFlags },
  permissions: null,
  examples: ["kq zk stat /controller", "kq zk stat /brokers/ids/1 -o json"],
  run: (context, { flags, args }) => {
    const path = checkPath(args[0]);
    return withZooKeeper(context, flags, async (client) => {
      const stat = await client.exists(path);
      if (stat === null) throw new ZkError("NO_NODE", path);
      await printDocument(context.out, flags.output, {
        path,
        ...statFields(stat),
      });
    });
  },
});
