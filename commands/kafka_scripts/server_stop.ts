// kafka-server-stop.sh

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { text } from "./_script.ts";
import { startedServers } from "./_servers.ts";

export default command({
  details:
    "Sends SIGTERM to the nodes that this user started with kafka-server-start.sh.",
  args: [],
  flags: {
    "node-id": text("Only this node"),
    "process-role": text("Only nodes with exactly these roles"),
  },
  examples: ["kq kafka-server-stop.sh"],
  async run(context, { flags }) {
    // As in Kafka's script, the id takes precedence.
    const label = flags["node-id"] === undefined ? "process-role" : "node-id";
    const servers = startedServers(context, "broker").filter(({ labels }) =>
      [undefined, labels[label]].includes(flags[label])
    );
    for (const { pid } of servers) context.process.terminate(pid);
    if (servers.length > 0) return ExitCode.DONE;
    context.note(
      "kq stops only the servers that its own kafka-server-start.sh has started, not Apache Kafka",
    );
    await context.out.line("No kafka server to stop");
    return ExitCode.FAILED;
  },
});
