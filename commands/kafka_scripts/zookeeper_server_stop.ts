// zookeeper-server-stop.sh, of Apache Kafka 3

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { startedServers } from "./_servers.ts";

export default command({
  details:
    "Sends SIGTERM to the coordinators that this user started with a script.",
  args: [],
  flags: {},
  examples: ["kq zookeeper-server-stop.sh"],
  async run(context) {
    const servers = startedServers(context, "coordinator");
    for (const { pid } of servers) context.process.terminate(pid);
    if (servers.length > 0) return ExitCode.DONE;
    await context.out.line("No zookeeper server to stop");
    return ExitCode.FAILED;
  },
});
