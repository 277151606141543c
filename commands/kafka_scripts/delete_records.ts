// kafka-delete-records.sh

import { command } from "../../core/tools/cli/command.ts";
import { readText } from "../../core/tools/cli/read_text.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  partitionsOf,
  placeOf,
} from "../../core/tools/reassignment/reassignment_file.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import {
  connected,
  exitCodeOfPrinted,
  required,
  serverFlags,
  text,
} from "./_script.ts";
import { exceptionText } from "../../core/tools/cli/java_exception.ts";

export default command({
  args: [],
  flags: {
    "offset-json-file": text(
      "A JSON file with the new start offset of each partition; -1 deletes all records",
    ),
    ...serverFlags,
  },
  examples: [
    "kq kafka-delete-records.sh --bootstrap-server localhost:9092 --offset-json-file offsets.json",
  ],
  async run(context, { flags }) {
    const path = required(flags, "offset-json-file");
    const partitions = partitionsOf(await readText(context, path), path).map(
      (item) => {
        const place = placeOf(item, path);
        const { offset } = item as { offset?: number };
        if (!Number.isSafeInteger(offset)) {
          throw new UsageError(
            `${path}: ${
              partitionKey(place)
            } needs a whole number as its offset`,
          );
        }
        return { ...place, beforeOffset: offset! };
      },
    );
    const twice = partitions.map(partitionKey).find((name, index, all) =>
      all.indexOf(name) !== index
    );
    if (twice !== undefined) {
      throw new UsageError(`${path}: ${twice} is listed twice`);
    }
    await context.out.line("Executing records delete operation");
    const results = await connected(
      context,
      flags,
      (admin) => admin.deleteRecords(partitions),
    );
    await context.out.line("Records delete operation completed:");
    for (const each of results) {
      const outcome = each.error === null
        ? `low_watermark: ${each.value}`
        : `error: ${exceptionText(each.error)}`;
      await context.out.line(`partition: ${partitionKey(each)}\t${outcome}`);
    }
    return exitCodeOfPrinted(context, results);
  },
});
