// kq perf produce

import { command } from "../../core/tools/cli/command.ts";
import {
  measureProducer,
  producerFlags,
} from "../../core/tools/perf/producer.ts";
import { perfArgs } from "../../core/tools/perf/flags.ts";

export default command({
  details: `
    Prints results in the format of kafka-producer-perf-test.`,
  args: perfArgs,
  flags: producerFlags,
  permissions: { needs: "Write Topic" },
  noUndo: "consumers may read the records at once",
  examples: [
    "kq perf produce orders -n 1000000 -s 100",
    "kq perf produce orders --record-size 1000 -X batch.size=131072 -X linger.ms=5",
  ],
  finishesItself: true,
  run: (context, { flags, args }) => measureProducer(context, flags, args),
});
