// kq wait topic

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { connectionFlags } from "../../core/tools/cli/args/flags.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import { topicNames } from "../../core/tools/topics/topic_names.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { waitFlags, waitUntil } from "./_waiting.ts";

export default command({
  details: `
    Waits until the topics exist and each of their partitions has a leader.`,
  args: [{ name: "TOPIC", flag: "topic", doc: "A topic", many: true }],
  flags: {
    partitions: {
      kind: "whole",
      min: 1,
      value: "N",
      doc: "Wait until there are at least N partitions",
    },
    deleted: { kind: "switch", doc: "Wait until the topics are deleted" },
    ...waitFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Describe Topic" },
  examples: ["kq wait topic orders", "kq wait topic orders --deleted --for 1m"],
  run: (context, { flags, args }) =>
    withAdmin(context, flags, async (admin) => {
      const names = topicNames(args);
      return await waitUntil(context, flags, async () => {
        const topics = await admin.describeTopics(names);
        for (const { name, error, partitions } of topics) {
          const isMissing = error?.errorName === "UNKNOWN_TOPIC_OR_PARTITION";
          if (flags.deleted) {
            if (error !== null && !error.retriable) throw error;
            if (!isMissing) return `topic ${name} still exists`;
            continue;
          }
          if (isMissing) return `topic ${name} does not exist`;
          if (error !== null && !error.retriable) {
            throw new ExitError(ExitCode.FAILED, `${name}: ${error.message}`);
          }
          const open = partitions.filter(({ leader }) => leader < 0).length;
          if (error !== null || open > 0 || partitions.length === 0) {
            return `topic ${name} has ${open} partitions without a leader`;
          }
          if (partitions.length < (flags.partitions ?? 1)) {
            return `topic ${name} has ${partitions.length} partitions`;
          }
        }
        return null;
      });
    }),
});
