// The Kafka clients of the REST server's users. Each user has own connections, so the brokers
// apply that user's ACLs and quotas, and all requests of a user share them.

import type {
  CallerConnection,
  RestCaller,
} from "../../broker/features/rest/contract.ts";
import { errorOfCode } from "../../client/client_error.ts";
import { Cluster } from "../../client/cluster.ts";
import { Producer } from "../../client/producer.ts";
import {
  type ProducerSettings,
  readProducerSettings,
} from "../../client/producer/producer_settings.ts";
import { KIB, MINUTE_MS, SECOND_MS } from "../../platform/base/units.ts";
import type { ClientHost } from "../../platform/host/host.ts";
import { operations } from "../../platform/security/acl/rule.ts";
import { topicNameProblem } from "../../replication/metadata/topic_name.ts";
import { shortened } from "../../processing/schemas/errors.ts";
import { TIMEOUT_KEYS } from "../connection/delivery_timeout.ts";
import { EndWatch } from "./end_watch.ts";
import { LookupCache } from "./lookup_cache.ts";
import { RestError } from "./rest_error.ts";
import { SharedFetches } from "./shared_fetches.ts";

const CLIENT_ID = "kq-rest";
const METADATA_FRESH_MS = SECOND_MS;
const IDLE_MS = 5 * MINUTE_MS;
/** The buffers of one user's connections and producer. */
const CLIENT_BYTES = 512 * KIB;
/** A broker may not know a topic that was just created. */
const UNKNOWN_TOPIC_ATTEMPTS = 3;

/** A write ends before most load balancers give up, after 30 s. */
const WRITE_TIMEOUT_MS = 20 * SECOND_MS;

const DEFAULTS = {
  "batch.size": 256 * KIB,
  "max.block.ms": 10 * SECOND_MS,
  "metadata.max.age.ms": 10 * SECOND_MS,
};

export interface TopicInfo {
  readonly name: string;
  readonly topicId: string;
  readonly partitionCount: number;
  /** One bit for each operation that the user may perform; `null` before Kafka 2.3. */
  readonly operationBits: number | null;
}

/** @param memoryBytes Requests are admitted within this limit, so the producer never waits for memory. */
export function callerSettings(
  { config, login }: CallerConnection,
  memoryBytes: number,
): ProducerSettings {
  const protocol = config.get("security.protocol") ?? "PLAINTEXT";
  const settings = readProducerSettings({
    ...DEFAULTS,
    // A client file may set one of the timeouts, which must fit the others.
    ...!TIMEOUT_KEYS.some((key) => config.has(key)) && {
      "request.timeout.ms": WRITE_TIMEOUT_MS / 2,
      "delivery.timeout.ms": WRITE_TIMEOUT_MS,
    },
    ...Object.fromEntries(config),
    "client.id": CLIENT_ID,
    ...login && { "security.protocol": protocol.replace(/sasl_/i, "") },
    "acks": "all",
    "buffer.memory": memoryBytes,
    "transactional.id": null,
  });
  return {
    ...settings,
    client: { ...settings.client, login: login ?? settings.client.login },
    mayCreateTopic: () => false,
    recordMaxBytes: memoryBytes,
  };
}

export class UserClient {
  /** For everything but writes, which wait for replicas and for the produce quota. */
  readonly cluster: Cluster;
  readonly fetches: SharedFetches;
  readonly ends: EndWatch;
  requestCount = 0;
  usedMs = 0;
  readonly #topics: LookupCache<TopicInfo>;
  #producer: Producer | null = null;

  constructor(host: ClientHost, private readonly settings: ProducerSettings) {
    this.cluster = new Cluster(host, settings.client);
    this.fetches = new SharedFetches(this.cluster);
    this.ends = new EndWatch(this.cluster);
    this.#topics = new LookupCache(host.clock, METADATA_FRESH_MS);
  }

  get producer(): Producer {
    return this.#producer ??= new Producer(
      new Cluster(this.cluster.host, this.settings.client),
      this.settings,
    );
  }

  /** A producer that was denied its producer id does not ask again. */
  replaceProducer(failed: Producer): void {
    if (this.#producer !== failed) return;
    this.#producer = null;
    void failed.close();
  }

  /** @throws {RestError} If the topic does not exist, or the caller lacks the permission. */
  async topic(
    caller: RestCaller,
    name: string,
    operation: "Read" | "Write" | "Describe",
  ): Promise<TopicInfo> {
    if (caller.may?.(operation, "Topic", name) !== false) {
      const load = () => this.#describe(name);
      const known = await this.#topics.get(name, load);
      if (allows(known, operation)) return known;
      // The permission may just have been granted.
      this.#topics.expire(name);
      const current = await this.#topics.get(name, load);
      if (allows(current, operation)) return current;
    }
    throw denied(operation, name);
  }

  /** Call it after an error that may be due to an old leader. */
  expireTopic(name: string): void {
    this.#topics.expire(name);
  }

  /** Looks up the names of the topics that the user may describe, except for internal ones. */
  async topicNames(): Promise<string[]> {
    const { topics } = await this.#metadata(null);
    return topics.filter((each) => each.errorCode === 0 && !each.isInternal)
      .map(({ name }) => name!);
  }

  close(): void {
    this.cluster.close();
    void this.#producer?.close({ timeoutMs: 0 });
  }

  #metadata(
    names: readonly string[] | null,
  ): ReturnType<Cluster["fetchMetadata"]> {
    return this.cluster.fetchMetadata(names, {
      deadlineMs: this.cluster.deadline(),
      includeAuthorizedOperations: names !== null,
      keep: (name) => this.#topics.has(name),
    });
  }

  async #describe(name: string): Promise<TopicInfo> {
    const missing = () =>
      new RestError(
        40401,
        `topic ${
          shortened(name)
        } does not exist; create it with kq topic create`,
      );
    if (topicNameProblem(name) !== null) throw missing();
    for (let attempt = 1;; attempt++) {
      const { brokers, topics: [topic] } = await this.#metadata([name]);
      const error = errorOfCode(topic.errorCode);
      if (error === null) {
        const bits = topic.topicAuthorizedOperations;
        return {
          name,
          topicId: this.cluster.metadata.topics.get(name)!.topicId,
          partitionCount: topic.partitions.length,
          operationBits: bits < 0 ? null : bits,
        };
      }
      if (error.errorName === "TOPIC_AUTHORIZATION_FAILED") {
        throw denied("Describe", name);
      }
      if (error.errorName !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
      if (brokers.length === 1 || attempt === UNKNOWN_TOPIC_ATTEMPTS) {
        throw missing();
      }
      await this.cluster.pause(attempt, Infinity);
    }
  }
}

function allows(
  { operationBits }: TopicInfo,
  operation: "Read" | "Write" | "Describe",
): boolean {
  return operationBits === null ||
    (operationBits & 1 << operations[operation]) !== 0;
}

export function denied(operation: string, topic: string): RestError {
  return new RestError(
    40301,
    `this user lacks the permission ${operation} on the topic ${
      shortened(topic)
    }; grant it with kq acl add`,
  );
}

/** @throws {RestError} If the topic has no such partition. */
export function expectPartition(topic: TopicInfo, partition: number): void {
  if (partition >= 0 && partition < topic.partitionCount) return;
  throw new RestError(
    40402,
    `topic ${topic.name} has no partition ${partition}: it has ${topic.partitionCount}`,
  );
}

export class UserClients {
  readonly #clients = new Map<string, UserClient>();

  constructor(
    private readonly host: ClientHost,
    private readonly memoryBytes: number,
  ) {}

  get count(): number {
    return this.#clients.size;
  }

  /** Call `release` when the request has ended. @throws {RestError} If too many users are active. */
  acquire(caller: RestCaller): UserClient {
    let client = this.#clients.get(caller.id);
    if (client === undefined) {
      if (this.count >= this.memoryBytes / CLIENT_BYTES) this.#closeIdlest();
      client = new UserClient(
        this.host,
        callerSettings(caller.connection(), this.memoryBytes),
      );
      this.#clients.set(caller.id, client);
    }
    client.requestCount++;
    return client;
  }

  release(client: UserClient): void {
    if (--client.requestCount > 0) return;
    client.usedMs = this.host.clock.monotonicMs();
  }

  closeIdle(): void {
    const limitMs = this.host.clock.monotonicMs() - IDLE_MS;
    for (const [id, { requestCount, usedMs }] of this.#clients) {
      if (requestCount === 0 && usedMs < limitMs) this.#close(id);
    }
  }

  closeAll(): void {
    for (const id of this.#clients.keys()) this.#close(id);
  }

  #closeIdlest(): void {
    const [idlest] = [...this.#clients]
      .filter(([, { requestCount }]) => requestCount === 0)
      .sort(([, a], [, b]) => a.usedMs - b.usedMs);
    if (idlest === undefined) {
      throw new RestError(503, "too many users are active; retry later");
    }
    this.#close(idlest[0]);
  }

  #close(id: string): void {
    this.#clients.get(id)!.close();
    this.#clients.delete(id);
  }
}
