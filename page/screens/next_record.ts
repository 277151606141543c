// Finds the record that a group gets next. After a transaction marker or compaction, its offset is
// higher than the committed one.

import { type Called, useCall } from "../use_call.ts";
import type { Message } from "./messages.tsx";

export interface GroupPartition {
  readonly group: string;
  /** Such as `orders:0`. */
  readonly partition: string;
  /** The consumers' `isolation.level`; empty if the user has not chosen it. */
  readonly isolation: string;
}

interface NextRecord {
  /** The latest of the calls that look for it. */
  readonly search: Called<unknown>;
  readonly record?: Message;
  /** Why the search has ended without a record. */
  readonly obstacle?: string;
}

export function useNextRecord(of: GroupPartition | null): NextRecord {
  // This only previews, and also tells where the log starts.
  const position = useCall<{ old: number | null; new: number }>(
    of &&
      {
        command: "offset reset",
        args: [of.group],
        flags: { topic: of.partition, "to-earliest": true, live: true },
      },
    "once",
  );
  const { old: offset = null, new: startOffset = 0 } = position.rows[0] ?? {};
  const useFirst = (isolation: string | null) =>
    useCall<Message>(
      of && isolation && offset !== null && offset >= startOffset
        ? {
          command: "consume",
          args: [of.partition],
          flags: {
            "from-offset": `${offset}`,
            "max-messages": "1",
            "until-end": true,
            "isolation-level": isolation,
          },
        }
        : null,
      "once",
    );
  const first = useFirst(of?.isolation || "read_uncommitted");
  const [record] = first.rows;
  const committed = useFirst(
    record && !of?.isolation ? "read_committed" : null,
  );
  if (position.exitCode !== 0) return { search: position };
  if (first.call === null) {
    const obstacle = offset === null
      ? "The group has no offset in this partition."
      : `Offset ${offset} is already deleted. To resume at ${startOffset}, move the group to the beginning.`;
    return { search: position, obstacle };
  }
  if (first.exitCode !== 0) return { search: first };
  if (!record) {
    return {
      search: first,
      obstacle: "The group has read all records of this partition.",
    };
  }
  if (committed.call === null || committed.rows[0]?.offset === record.offset) {
    return { search: first, record };
  }
  return committed.exitCode === null ? { search: committed } : {
    search: first,
    obstacle:
      `The record at offset ${record.offset} is not visible to read_committed consumers. Choose the isolation level of the group's consumers.`,
  };
}
