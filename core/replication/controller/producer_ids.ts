// Producer ids are allocated to brokers in blocks, so that no two brokers give a producer
// the same id.
//
// Source: KIP-730.

import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import {
  encodeProducerIds,
  parseProducerIds,
  PRODUCER_IDS,
} from "../metadata/znode_layout.ts";

/** How many ids a broker takes at a time. */
const PRODUCER_ID_BLOCK_COUNT = 1000;

/**
 * Allocates the next block.
 *
 * @throws {KafkaError} UNKNOWN_SERVER_ERROR if the ids that fit a number are exhausted.
 */
export async function allocateProducerIds(
  znodes: ZnodeClient,
  brokerId: number,
): Promise<{ readonly firstId: number; readonly count: number }> {
  for (;;) {
    const { data, stat } = await znodes.get(PRODUCER_IDS);
    const last = parseProducerIds(data);
    const start = last === null ? 0 : last.end + 1;
    const end = start + PRODUCER_ID_BLOCK_COUNT - 1;
    if (!Number.isSafeInteger(end)) {
      throw new KafkaError(
        "UNKNOWN_SERVER_ERROR",
        `All producer ids are used up: the last block ended at ${last?.end}`,
      );
    }
    try {
      const block = encodeProducerIds(brokerId, { start, end });
      await znodes.set(PRODUCER_IDS, block, stat.version);
      return { firstId: start, count: PRODUCER_ID_BLOCK_COUNT };
    } catch (error) {
      // Another broker was faster: take the next block.
      if (!isZkError(error, "BAD_VERSION")) throw error;
    }
  }
}
