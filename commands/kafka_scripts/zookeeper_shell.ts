// zookeeper-shell.sh

import { command } from "../../core/tools/cli/command.ts";
import {
  commandArgument,
  connectShell,
  shellDetails,
  shellFlags,
} from "./_zk_shell.ts";

export default command({
  details: shellDetails,
  args: [
    { name: "SERVERS", doc: "HOST:PORT,… and an optional chroot" },
    commandArgument,
  ],
  flags: shellFlags,
  examples: ["kq zookeeper-shell.sh localhost:2181 get /cluster/id"],
  run: (context, { flags, args: [servers, ...words] }) =>
    connectShell(context, flags, servers, words),
});
