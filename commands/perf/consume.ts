// kq perf consume

import { command } from "../../core/tools/cli/command.ts";
import {
  consumerFlags,
  measureConsumer,
} from "../../core/tools/perf/consumer.ts";
import { perfArgs } from "../../core/tools/perf/flags.ts";

export default command({
  details: `
    Consumes all partitions without a group, and prints results in the format of
    kafka-consumer-perf-test.`,
  args: perfArgs,
  flags: consumerFlags,
  permissions: { needs: "Read Topic" },
  examples: ["kq perf consume orders -n 1000000"],
  finishesItself: true,
  run: (context, { flags, args }) => measureConsumer(context, flags, args),
});
