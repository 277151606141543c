// kq election preferred

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { withAdmin } from "../../core/tools/admin/connect.ts";
import {
  chosenPartitions,
  electionArguments,
  electionFlags,
  printElected,
} from "./_elections.ts";

export default command({
  details: "Makes the preferred (first) replica of each partition the " +
    "leader, if it is in the\n" +
    "ISR. No records are lost, and clients switch to the new leader.",
  args: electionArguments,
  flags: { ...electionFlags, ...outputFlags, ...connectionFlags },
  examples: ["kq election preferred", "kq election preferred orders:0,2"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const partitions = await chosenPartitions(context, admin, args, flags);
      const results = await admin.electLeaders("preferred", partitions);
      return await printElected(context, admin, results, flags.output);
    }),
});
