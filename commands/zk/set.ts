// kq zk set

import { command } from "../../core/tools/cli/command.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import {
  checkPath,
  dataOf,
  statFields,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { validateWrite } from "./_dry_run.ts";

const ANY_VERSION = -1;

export default command({
  details: `
    Without DATA, reads the data from standard input.`,
  args: [
    { name: "PATH", doc: "A znode" },
    {
      name: "DATA",
      doc: "The znode's data",
      optional: true,
      allowsEmpty: true,
    },
  ],
  flags: {
    version: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Only if the data has this version (otherwise exits with 3)",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...zkFlags,
  },
  permissions: null,
  noUndo: "kq coordinator backup saves the znodes first",
  examples: [
    "kq zk set /app/mode maintenance",
    "kq zk set /app/config --version 7 < config.json",
  ],
  run: async (context, { flags, args }) => {
    const path = checkPath(args[0]);
    const data = await dataOf(context, args[1]);
    await withZooKeeper(context, flags, async (client) => {
      const version = flags.version ?? ANY_VERSION;
      if (flags["dry-run"]) {
        await validateWrite(client, { kind: "set", path, data, version });
        const stat = await client.exists(path);
        return noteDryRun(
          context,
          `replace version ${stat?.version} of ${path} with ${
            data?.length ?? 0
          } bytes`,
        );
      }
      const stat = await client.set(path, data, version);
      if (flags.output === "table") {
        return context.note(`${path} has version ${stat.version}`);
      }
      await printDocument(context.out, flags.output, {
        path,
        ...statFields(stat),
      });
    });
  },
});
