// kq mirror start

import { withLog } from "../../core/tools/servers/server_monitoring.ts";
import { speedUpCrc32c } from "../../core/platform/base/crc32c.ts";
import { command } from "../../core/tools/cli/command.ts";
import { on } from "../../core/tools/cli/permissions.ts";
import { printable } from "../../core/tools/cli/formats/rows.ts";
import { processorCrc32c } from "../../core/platform/host/linux/crc32c.ts";
import { FlowClients } from "../../core/tools/mirror/clients.ts";
import { RunningFlow } from "../../core/tools/mirror/running_flow.ts";
import { fileArgument, flowFlags, flowsOf, transferFlags } from "./_mirror.ts";
import { rateLimitOf } from "../../core/tools/mirror/rate_flag.ts";

export default command({
  details: `
    Mirrors topics and groups, with their settings, until stopped. Instances with the same flows
    share the topics and take over from each other.`,
  args: [fileArgument],
  flags: {
    ...flowFlags,
    ...transferFlags,
    timeout: {
      kind: "duration",
      value: "TIME",
      doc: "Timeout for a cluster's response before retrying (default 10s)",
    },
  },
  permissions: {
    needs: [
      on("Topic", "Read DescribeConfigs"),
      "Describe Group",
      on(
        "Topic target:source.checkpoints.internal",
        "Create Read Write DescribeConfigs",
      ),
      on("Topic target:@t", "Create Read Write Alter AlterConfigs"),
      on("Topic target:kq-mirror.*", "Create Read Write DescribeConfigs"),
      "Read Group target:@g",
      "Read Group target:kq-mirror.*",
    ].join(", "),
    note:
      "with translated offsets, as on Apache Kafka, also Write on the target's transactional ids `kq-mirror.*`, and Create and Write on the source's topics `mm2-offset-syncs.*`; [group settings and other flows](../operate/mirror.md#permissions) need more",
  },
  examples: [
    "kq mirror start mm2.properties",
    "kq mirror start --from east:9092 --to west:9092 --topics 'orders.*' -z zstd --rate 30MB/s",
  ],
  finishesItself: true,
  isServer: true,
  run: async (context, { flags, args }) => {
    const rateLimit = rateLimitOf(context, flags.rate);
    const { note } = withLog(context, "text", {
      logger: "mirror",
      identity: () => ({}),
    });
    const running = flowsOf(context, flags, args[0])
      .map((flow) =>
        new RunningFlow(
          new FlowClients(context.host, flow, flags.timeout),
          rateLimit,
          (line, facts) => note(printable(line), facts),
        )
      );
    speedUpCrc32c(processorCrc32c());
    const stop = () => running.forEach((flow) => flow.stop());
    context.interrupted.addEventListener("abort", stop);
    if (context.interrupted.aborted) stop();
    const ends = await Promise.allSettled(
      running.map((flow) => flow.run().finally(stop)),
    );
    for (const end of ends) if (end.status === "rejected") throw end.reason;
  },
});
