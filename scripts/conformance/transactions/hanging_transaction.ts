// Leaves a transaction open in a partition without its coordinator's knowledge, as old
// brokers did when a request arrived late: a batch goes straight to the partition while
// the broker is configured not to verify it with the coordinator.

import { createAdmin } from "../../../core/client/admin.ts";
import { ConfigResourceType } from "../../../core/client/admin/types.ts";
import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { encodeBatch } from "../../../core/platform/record/record_batch.ts";
import { KafkaConnection } from "../../../core/platform/rpc/client.ts";
import { exchange } from "../../../core/platform/rpc/exchange.ts";
import { waitForValue } from "../../../core/testing/wait_until.ts";
import { errorByCode } from "../../../core/platform/wire/kafka/errors.ts";
import {
  produceRequest,
  produceResponse,
} from "../../../core/platform/wire/kafka/messages/produce.ts";

const PRODUCE = exchange(produceRequest, produceResponse);
/** The version of clients that add partitions to their transactions themselves. */
const PRODUCE_VERSION = 9;
const VERIFICATION = "transaction.partition.verification.enable";
const ALL_BROKERS = { type: ConfigResourceType.broker, name: "" };
const TIMEOUT_MS = 10_000;

/** Writes one record outside any transaction, as a producer with a known transactional id. */
export async function leaveHanging(
  bootstrap: string,
  transactionalId: string,
  topic: string,
): Promise<void> {
  const host = denoHost();
  const admin = createAdmin(host, { "bootstrap.servers": bootstrap });
  const verify = async (isOn: boolean) => {
    const [{ error }] = await admin.incrementalAlterConfigs([{
      resource: ALL_BROKERS,
      changes: [{ name: VERIFICATION, operation: "set", value: String(isOn) }],
    }]);
    if (error !== null) throw error;
  };
  const [{ nodes }, [{ partitions }]] = await Promise.all([
    admin.describeCluster(),
    admin.describeTopics([topic]),
  ]);
  const address = nodes.find(({ id }) => id === partitions[0].leader)!;
  const options = { clientId: "hanging" };
  const connection = await KafkaConnection.open(host, address, options);
  try {
    const [{ error, value }] = await admin.describeTransactions([
      transactionalId,
    ]);
    if (error !== null) throw error;
    const { producerId, producerEpoch } = value!;
    const produce = () => {
      const records = encodeBatch({
        records: [{
          offset: 0,
          timestampMs: Date.now() - 1000,
          key: null,
          value: new TextEncoder().encode("hanging"),
          headers: [],
        }],
        producerId,
        producerEpoch,
        baseSequence: 0,
        isTransactional: true,
      });
      return connection.sendAs(PRODUCE, PRODUCE_VERSION, {
        transactionalId,
        acks: -1,
        timeoutMs: TIMEOUT_MS,
        topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
      }, { timeoutMs: TIMEOUT_MS });
    };
    await verify(false);
    // Apache Kafka's brokers learn of the change a little later.
    await waitForValue(
      async () => {
        const { responses } = await produce();
        return errorByCode(responses[0].partitionResponses[0].errorCode).name;
      },
      (name) => name === "NONE",
      "the hanging batch",
    );
    await verify(true);
  } finally {
    connection.close();
    admin.close();
  }
}
