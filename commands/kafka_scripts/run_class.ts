// kafka-run-class.sh. `runScript` replaces a class that has a script with that script, so
// this command only explains the others.

import { command } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

export default command({
  details:
    "kq runs no Java. The main class of one of Kafka's scripts runs that script.",
  args: [{ name: "CLASS", doc: "The main class, followed by its arguments" }],
  flags: {},
  examples: [
    "kq kafka-run-class.sh kafka.tools.GetOffsetShell --bootstrap-server localhost:9092 --topic orders",
  ],
  run(_, { args: [name] }) {
    throw new UsageError(
      `${name}: kq runs no Java classes, and has no script for this one`,
    );
  },
});
