// The cluster's records of the object stores that it writes to, in one znode per purpose.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import type {
  ClaimRecords,
  ClaimRegistry,
} from "../../platform/objects/store_claim.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { isZkError, ZkError } from "../../platform/wire/zookeeper/errors.ts";
import { KQ_ROOT } from "../../replication/metadata/tombstones.ts";
import { encodeJson } from "../../replication/metadata/znode_layout.ts";
import { createIfMissing } from "../../replication/controller/metadata_recovery/history.ts";

/** The version of a znode that does not exist. Creating it makes that 0. */
const MISSING = -1;

/** Its methods throw a retriable `KafkaError` while the coordinator ensemble is unavailable. */
export class ZnodeClaimRegistry implements ClaimRegistry {
  readonly #znodes: ZnodeClient;
  readonly #path: string;

  constructor(znodes: ZnodeClient, purpose: "tiered" | "backup") {
    this.#znodes = znodes;
    this.#path = `${KQ_ROOT}/${purpose}_claims`;
  }

  async read(): Promise<ClaimRecords> {
    try {
      // A transaction passes through the ensemble's leader, so the read is not stale.
      await this.#znodes.multi([{
        kind: "check",
        path: this.#path,
        version: -1,
      }]);
      const { data, stat } = await this.#znodes.get(this.#path);
      const { records } = JSON.parse(decodeUtf8(data));
      return { records, version: stat.version };
    } catch (error) {
      if (isZkError(error, "NO_NODE")) return { records: [], version: MISSING };
      throw translated(error);
    }
  }

  async write(
    { records, version }: ClaimRecords,
  ): Promise<"written" | "conflict"> {
    const data = encodeJson({ version: 1, records });
    try {
      if (version === MISSING) {
        await createIfMissing(this.#znodes, KQ_ROOT);
        await this.#znodes.create(this.#path, data, "persistent");
      } else await this.#znodes.set(this.#path, data, version);
      return "written";
    } catch (error) {
      const isConflict = isZkError(error, "BAD_VERSION") ||
        isZkError(error, "NODE_EXISTS") || isZkError(error, "NO_NODE");
      if (isConflict) return "conflict";
      throw translated(error);
    }
  }
}

function translated(error: unknown): unknown {
  return error instanceof ZkError
    ? new KafkaError(
      "REQUEST_TIMED_OUT",
      `Cannot reach the cluster's record of its object stores: ${error.message}`,
    )
    : error;
}
