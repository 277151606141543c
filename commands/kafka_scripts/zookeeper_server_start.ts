// zookeeper-server-start.sh, of Apache Kafka 3

import { command } from "../../core/tools/cli/command.ts";
import { on } from "./_script.ts";
import { runServer, startDaemon } from "./_servers.ts";

export default command({
  args: [{ name: "FILE", doc: "A zookeeper.properties or zoo.cfg" }],
  flags: {
    daemon: on(
      "Run in the background, with the output in LOG_DIR/zookeeper.out",
    ),
  },
  examples: ["kq zookeeper-server-start.sh zookeeper.properties"],
  handlesSignals: true,
  async run(context, { flags, args: [path] }) {
    if (!flags.daemon) {
      return await runServer(context, "coordinator", [path], {});
    }
    const daemon = startDaemon(
      context,
      [context.scriptPath ?? "zookeeper-server-start.sh", path],
      "zookeeper.out",
    );
    context.note(
      `started process ${daemon.pid}; its output is in ${daemon.path}`,
    );
  },
});
