// Large admin requests, and the coordinator state for background jobs to work on.

import { type Clock, sleep } from "../../../core/platform/host/host.ts";
import type { TestClient } from "../../../core/testing/fixtures/broker_fixture.ts";
import {
  ErrorCode,
  KafkaError,
} from "../../../core/platform/wire/kafka/errors.ts";
import {
  createAclsRequest,
  createAclsResponse,
} from "../../../core/platform/wire/kafka/messages/create_acls.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../../core/platform/wire/kafka/messages/create_topics.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../../core/platform/wire/kafka/messages/delete_topics.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../../core/platform/wire/kafka/messages/find_coordinator.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../../core/platform/wire/kafka/messages/init_producer_id.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../core/platform/wire/kafka/messages/offset_commit.ts";
import {
  undeleteTopicRequest,
  undeleteTopicResponse,
} from "../../../core/platform/wire/kafka/messages/trash.ts";
import { ZERO_UUID } from "../../../core/platform/wire/kafka/schema.ts";

const TIMEOUT_MS = 120_000;
const RETRY_MS = 10;
const NOT_READY: readonly number[] = [
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.NOT_COORDINATOR,
];
const COORDINATOR_TYPES = { group: 0, transaction: 1 };
/** Allows reading a topic. */
const READ_TOPIC = { resourceType: 2, operation: 3, permissionType: 3 };

interface Result {
  readonly errorCode: number;
}

/** Every method throws a `KafkaError` if a part of its response has an error. */
export class AdminLoad {
  readonly #clock: Clock;

  constructor(readonly client: TestClient, clock: Clock) {
    this.#clock = clock;
  }

  createTopics(names: readonly string[], numPartitions: number): Promise<void> {
    const topics = names.map((name) => (
      {
        name,
        numPartitions,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      }
    ));
    return this.#call(async () =>
      (await this.client.call([createTopicsRequest, createTopicsResponse], 4, {
        topics,
        timeoutMs: TIMEOUT_MS,
      })).topics
    );
  }

  deleteTopics(topicNames: readonly string[]): Promise<void> {
    return this.#call(async () =>
      (await this.client.call([deleteTopicsRequest, deleteTopicsResponse], 3, {
        topicNames,
        timeoutMs: TIMEOUT_MS,
      })).responses
    );
  }

  undeleteTopic(name: string): Promise<void> {
    return this.#call(async () => [
      await this.client.call([undeleteTopicRequest, undeleteTopicResponse], 0, {
        name,
        newName: name,
        topicId: ZERO_UUID,
        allowPartial: false,
      }),
    ]);
  }

  /** Each ACL is for a topic of its own. */
  createAcls(first: number, count: number): Promise<void> {
    const creations = Array.from({ length: count }, (_, index) => ({
      ...READ_TOPIC,
      resourceName: `topic-${first + index}`,
      principal: "User:reader",
      host: "*",
    }));
    return this.#call(async () =>
      (await this.client.call([createAclsRequest, createAclsResponse], 1, {
        creations,
      })).results
    );
  }

  async commitOffsets(
    groupCount: number,
    name: string,
    partitionCount: number,
  ): Promise<void> {
    await this.#findCoordinator("group");
    const partitions = Array.from(
      { length: partitionCount },
      (_, partitionIndex) => (
        { partitionIndex, committedOffset: 0, committedMetadata: "" }
      ),
    );
    for (let index = 0; index < groupCount; index++) {
      const body = {
        groupId: `group-${index}`,
        topics: [{ name, partitions }],
      };
      await this.#call(async () =>
        (await this.client.call(
          [offsetCommitRequest, offsetCommitResponse],
          5,
          body,
        )).topics[0].partitions
      );
    }
  }

  async initProducers(count: number): Promise<void> {
    await this.#findCoordinator("transaction");
    for (let index = 0; index < count; index++) {
      await this.#call(async () => [
        await this.client.call(
          [initProducerIdRequest, initProducerIdResponse],
          1,
          { transactionalId: `id-${index}`, transactionTimeoutMs: TIMEOUT_MS },
        ),
      ]);
    }
  }

  /** Makes the broker create the internal topic. */
  #findCoordinator(type: keyof typeof COORDINATOR_TYPES): Promise<void> {
    return this.#call(async () => [
      await this.client.call(
        [findCoordinatorRequest, findCoordinatorResponse],
        1,
        { key: "any", keyType: COORDINATOR_TYPES[type] },
      ),
    ]);
  }

  /** Retries while the coordinator is not ready. */
  async #call(send: () => Promise<readonly Result[]>): Promise<void> {
    const deadlineMs = this.#clock.monotonicMs() + TIMEOUT_MS;
    for (;;) {
      const failed = (await send()).find(({ errorCode }) => errorCode !== 0);
      if (failed === undefined) return;
      if (
        !NOT_READY.includes(failed.errorCode) ||
        this.#clock.monotonicMs() > deadlineMs
      ) throw KafkaError.ofCode(failed.errorCode);
      await sleep(this.#clock, RETRY_MS);
    }
  }
}
