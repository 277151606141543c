// kafka-log-dirs.sh

import { parseBrokerIds } from "../../core/tools/brokers/broker_ids.ts";
import { command } from "../../core/tools/cli/command.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { connected, expectAll, on, serverFlags, text } from "./_script.ts";
import { exceptionText } from "../../core/tools/cli/java_exception.ts";
import { oneOf } from "./_actions.ts";

export default command({
  args: [],
  flags: {
    "describe": on("Describe the log directories"),
    "broker-list": text("Brokers, such as 1,2 (default: all)"),
    "topic-list": text("Topics, such as orders,prices (default: all)"),
    ...serverFlags,
  },
  examples: [
    "kq kafka-log-dirs.sh --bootstrap-server localhost:9092 --describe",
  ],
  async run(context, { flags }) {
    oneOf(flags, ["describe"]);
    const ids = flags["broker-list"]
      ? parseBrokerIds("--broker-list", flags["broker-list"])
      : undefined;
    const topics = flags["topic-list"] ? flags["topic-list"].split(",") : null;
    await context.out.line("Querying brokers for log directories information");
    const results = await connected(
      context,
      flags,
      async (admin) => {
        const live = (await admin.describeCluster()).nodes.map(({ id }) => id);
        const unknown = ids?.filter((id) => !live.includes(id)) ?? [];
        if (unknown.length > 0) {
          throw new Error(
            `ERROR: The given brokers do not exist from --broker-list: ${unknown}. Broker ${
              unknown[0]
            } is not among the brokers that are up (${live})`,
          );
        }
        return await admin.describeLogDirs({ brokers: ids });
      },
    );
    expectAll(results);
    const brokers = results.map(({ brokerId, directories }) => ({
      broker: brokerId,
      logDirs: directories.map(({ path, error, replicas }) => ({
        partitions: replicas.filter(({ topic }) =>
          topics?.includes(topic) ?? true
        ).map((each) => ({
          partition: partitionKey(each),
          size: each.sizeBytes,
          offsetLag: each.offsetLag,
          isFuture: each.isFuture,
        })),
        error: error && exceptionText(error).split(":")[0],
        logDir: path,
      })),
    }));
    await context.out.line(
      `Received log directory information from brokers ${
        brokers.map(({ broker }) => broker)
      }`,
    );
    await context.out.line(JSON.stringify({ brokers, version: 1 }));
  },
});
