// zkCli.sh

import { command } from "../../core/tools/cli/command.ts";
import {
  commandArgument,
  connectShell,
  shellDetails,
  shellFlags,
} from "./_zk_shell.ts";

export default command({
  details: shellDetails,
  args: [commandArgument],
  flags: {
    server: {
      kind: "text",
      value: "HOST:PORT,…[/PATH]",
      doc: "Servers and optional chroot (default localhost:2181)",
    },
    ...shellFlags,
  },
  examples: ["kq zkCli.sh --server localhost:2181 ls /brokers/ids"],
  run: (context, { flags, args }) =>
    connectShell(context, flags, flags.server ?? "localhost:2181", args),
});
