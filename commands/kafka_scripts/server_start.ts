// kafka-server-start.sh

import { namedBrokerConfig } from "../../core/tools/servers/broker_config.ts";
import { command } from "../../core/tools/cli/command.ts";
import { on, passOn, text, texts } from "./_script.ts";
import { runServer, startDaemon } from "./_servers.ts";

export default command({
  args: [{ name: "FILE", doc: "The node's server.properties" }],
  flags: {
    daemon: on(
      "Run in the background, with the output in LOG_DIR/kafkaServer.out",
    ),
    override: texts("A setting that overrides the file, KEY=VALUE"),
    name: text("Has no effect"),
    loggc: on("Has no effect"),
  },
  examples: ["kq kafka-server-start.sh server.properties"],
  handlesSignals: true,
  async run(context, { flags, args: [path] }) {
    const words = [path, ...passOn(flags, "override")];
    // A mistake in the file is reported here, also for a daemon.
    const { config } = namedBrokerConfig(context, path, {
      ...flags,
      "from-env": false,
    });
    if (flags.daemon) {
      const daemon = startDaemon(
        context,
        [context.scriptPath ?? "kafka-server-start.sh", ...words],
        "kafkaServer.out",
      );
      return context.note(
        `started process ${daemon.pid}; its output is in ${daemon.path}`,
      );
    }
    return await runServer(context, "broker", words, {
      "node-id": String(Math.max(config["node.id"], config["broker.id"])),
      "process-role": String(config["process.roles"]),
    });
  },
});
