// Signs in the copied batches that a cut may be inconsistent. Another cut usually removes
// a doubt; one that stays becomes a warning of the backup.

import { lastExtent } from "../format/extent_index.ts";
import type { Cut } from "./consistent_cut.ts";
import type { PartitionCopy } from "./partition_copy.ts";

export function doubtsAbout(
  cut: Cut,
  copies: readonly PartitionCopy[],
): string[] {
  return [...compacted(copies), ...unproven(cut, copies)];
}

/** The cleaner may have removed a record in favor of one after the cut. */
function compacted(copies: readonly PartitionCopy[]): string[] {
  return copies.filter(({ sawCompaction }) => sawCompaction).map(({ name }) =>
    `${name} was compacted faster than it could be copied: keys that changed during the backup may be missing`
  );
}

/** An open transaction that the cut could not examine may be half committed. */
function unproven(cut: Cut, copies: readonly PartitionCopy[]): string[] {
  for (const { name, state } of copies) {
    for (const [producerId] of lastExtent(state.index)?.open ?? []) {
      if (cut.producerIds?.has(producerId)) continue;
      const reason = cut.producerIds === null
        ? "brokers before Kafka 3.0 cannot list transactions"
        : "no transactional id that this principal may describe has that producer";
      return [
        `the open transaction of producer ${producerId} in ${name} may be torn: ${reason}`,
      ];
    }
  }
  return [];
}
