// kq offset import

import { command } from "../../core/tools/cli/command.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import {
  changeFlags,
  changeOffsets,
} from "../../core/tools/offsets/offset_changes.ts";
import {
  planGiven,
  readOffsetFile,
} from "../../core/tools/offsets/offset_file.ts";
import {
  skipMissingFlags,
  skippedTopics,
} from "../../core/tools/topics/missing_topics.ts";
import { previewFlags } from "../../core/tools/cli/preview.ts";

export default command({
  details: `
    Imports offsets written by kq offset export or Kafka's --export. Shows the old and new offsets,
    and changes nothing without --execute. Under a header line, a column metadata-base64 sets the
    metadata of each offset. Without that column, only an unchanged offset keeps its metadata.`,
  args: [
    { name: "FILE", doc: "A CSV file; - is standard input" },
    {
      name: "GROUP",
      flag: "group",
      doc: "The group for lines without one; otherwise a filter on groups",
      optional: true,
      many: true,
    },
  ],
  flags: {
    exact: {
      kind: "switch",
      doc: "Do not clamp offsets that are out of range",
    },
    ...skipMissingFlags,
    ...changeFlags,
    ...previewFlags,
    ...outputFlags,
    ...connectionFlags,
  },
  permissions: { needs: "Read Group, Read Topic" },
  examples: [
    "kq offset import offsets.csv billing --execute",
    "kq offset export a | kq offset import - b",
  ],
  run: async (context, { flags, args: [path, ...groups] }) => {
    const offsets = await readOffsetFile(context, path, groups);
    return await withAdmin(context, flags, async (admin) => {
      const skipped = flags["skip-missing"]
        ? await skippedTopics(context, admin, offsets.map(({ topic }) => topic))
        : null;
      const kept = offsets.filter(({ topic }) => !skipped?.has(topic));
      return await changeOffsets(
        context,
        admin,
        await planGiven(admin, kept, flags.exact),
        flags,
      );
    });
  },
});
