// Registers a broker in the cluster: ensures that the persistent znodes, the cluster id
// and the broker id exist, then creates the registration, which lasts as long as the
// session.

import type { Host } from "../../platform/host/host.ts";
import type {
  ZnodeClient,
  ZnodeOperation,
  ZnodeStat,
} from "../../platform/coordination/znode_client.ts";
import type { BrokerStart } from "./cluster_image.ts";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { isZkError } from "../../platform/wire/zookeeper/errors.ts";
import { randomUuid } from "./uuid.ts";
import {
  BROKER_SEQUENCE,
  brokerPath,
  type BrokerRegistration,
  CLUSTER_ID,
  CONTROLLER,
  CONTROLLER_EPOCH,
  encodeBroker,
  encodeClusterId,
  encodeEpoch,
  encodeFeature,
  FEATURE,
  LayoutError,
  parseBroker,
  parseClusterId,
  parseKraftEpoch,
  PERSISTENT_PATHS,
} from "./znode_layout.ts";

/**
 * Rejects a cluster that is migrating, or has migrated, to KRaft: its znodes are only a
 * copy, and the KRaft controllers decide.
 *
 * @throws {KafkaError} UNSUPPORTED_VERSION.
 */
export async function rejectKraft(znodes: ZnodeClient): Promise<void> {
  const epoch = await kraftEpoch(znodes);
  if (epoch < 0) return;
  throw new KafkaError(
    "UNSUPPORTED_VERSION",
    `A KRaft controller leads this cluster (${CONTROLLER} has ` +
      `kraftControllerEpoch ${epoch}): kq joins clusters whose metadata is ` +
      "in ZooKeeper. Give it an ensemble or a path of its own in " +
      "zookeeper.connect; or, if the migration is rolled back, delete " +
      `${CONTROLLER} as Kafka's documentation says`,
  );
}

async function kraftEpoch(znodes: ZnodeClient): Promise<number> {
  try {
    return parseKraftEpoch(CONTROLLER, (await znodes.get(CONTROLLER)).data);
  } catch (error) {
    if (isZkError(error, "NO_NODE") || error instanceof LayoutError) return -1;
    throw error;
  }
}

/**
 * Creates the missing znodes that every cluster has, all at once.
 *
 * @param expectedClusterId The id in the log directories; `null` for new ones.
 * @param isKept Whether a cluster with that id is created on a coordinator that has none.
 * @returns The cluster's id.
 * @throws {KafkaError} INCONSISTENT_CLUSTER_ID if the id differs.
 */
export async function ensureCluster(
  host: Host,
  znodes: ZnodeClient,
  expectedClusterId: string | null,
  isKept = true,
): Promise<string> {
  for (;;) {
    const missing = await missingZnodes(host, znodes, expectedClusterId);
    const isUnknown = missing.some(({ path }) => path === CLUSTER_ID);
    if (isUnknown && expectedClusterId !== null && !isKept) {
      throw new KafkaError(
        "INCONSISTENT_CLUSTER_ID",
        `The log directories are of the cluster ${expectedClusterId}, and the coordinator knows no cluster. ` +
          "Check zookeeper.connect, including the path at its end. If the coordinator has lost its data, " +
          "or this broker used its embedded coordinator until now, run kq cluster recover with this " +
          "broker's configuration: it rebuilds the metadata from the brokers.",
      );
    }
    try {
      if (missing.length > 0) await znodes.multi(missing);
    } catch (error) {
      // Another broker is creating the cluster concurrently: check what it has created.
      if (isZkError(error, "NODE_EXISTS")) continue;
      throw error;
    }
    const clusterId = parseClusterId((await znodes.get(CLUSTER_ID)).data);
    if (expectedClusterId !== null && clusterId !== expectedClusterId) {
      throw new KafkaError(
        "INCONSISTENT_CLUSTER_ID",
        `The Cluster ID ${clusterId} doesn't match stored clusterId ${expectedClusterId} ` +
          "in meta.properties. The broker is trying to join the wrong cluster. " +
          "Check the coordinator that the broker is given, or its log directories.",
      );
    }
    return clusterId;
  }
}

async function missingZnodes(
  host: Host,
  znodes: ZnodeClient,
  expectedClusterId: string | null,
): Promise<ZnodeOperation[]> {
  const contents: [path: string, data: () => Uint8Array | null][] = [
    ...PERSISTENT_PATHS.map((path): [string, () => null] => [path, () => null]),
    // A cluster whose coordinator was lost keeps the id that its logs have.
    [CLUSTER_ID, () =>
      encodeClusterId(
        expectedClusterId ?? randomUuid((count) => host.randomBytes(count)),
      )],
    [CONTROLLER_EPOCH, () => encodeEpoch(0)],
    [FEATURE, () => encodeFeature()],
  ];
  const stats = await Promise.all(
    contents.map(([path]) => znodes.exists(path)),
  );
  return contents.filter((_, index) => stats[index] === null).map((
    [path, data],
  ) => ({ kind: "create", path, data: data(), mode: "persistent" }));
}

/** A broker id that no other broker has or will have: above `reservedMax`. */
export async function generateBrokerId(
  znodes: ZnodeClient,
  reservedMax: number,
): Promise<number> {
  // Each set yields a new version, which makes the id unique.
  const { version } = await znodes.set(BROKER_SEQUENCE, null, -1);
  return reservedMax + version;
}

/**
 * Registers a broker for as long as the session lives.
 *
 * Waits for an earlier registration of the same id to disappear, as that of a killed
 * broker does when its session expires.
 *
 * @param wait `timeoutMs` limits that wait; `onWait` is called once if there is such a
 * registration.
 * @returns The broker's epoch.
 * @throws {KafkaError} DUPLICATE_BROKER_REGISTRATION if it does not disappear in time.
 */
export async function registerBroker(
  { host, znodes }: { host: Host; znodes: ZnodeClient },
  id: number,
  registration: BrokerRegistration,
  wait: {
    readonly timeoutMs: number;
    /** A previous registration whose process has ended. */
    readonly endedEpoch?: number | null;
    /**
     * Returns the start to report, and a write for the same multi. It is called before each
     * attempt, because the metadata can change or be replaced during the wait.
     */
    readonly prepare?: () => Promise<
      { start: BrokerStart; write: ZnodeOperation } | null
    >;
    /** Receives the other broker's address. */
    readonly onWait?: (address: string) => void;
  },
): Promise<number> {
  const path = brokerPath(id);
  for (let round = 0;; round++) {
    const prepared = await wait.prepare?.();
    const data = encodeBroker(
      prepared ? { ...registration, start: prepared.start } : registration,
      host.clock.wallMs(),
    );
    try {
      const [created] = await znodes.multi([
        { kind: "create", path, data: null, mode: "ephemeral" },
        { kind: "set", path, data, version: 0 },
        ...prepared ? [prepared.write] : [],
      ]);
      return Number(created.stat?.czxid ?? 0n);
    } catch (error) {
      if (!isZkError(error, "NODE_EXISTS", "BAD_VERSION")) throw error;
    }
    // The response to an earlier attempt may have been lost with its connection.
    const present = await znodes.exists(path);
    if (present === null) continue;
    if (present.ephemeralOwner === znodes.sessionId) {
      return Number(present.czxid);
    }
    if (Number(present.czxid) === wait.endedEpoch) {
      await deleteStaleRegistration(znodes, path, present);
      continue;
    }
    if (round === 0) wait.onWait?.(await addressOf(znodes, path));
    const { timeoutMs } = wait;
    if (!await waitUntilGone(host, znodes, { path, timeoutMs })) {
      throw new KafkaError(
        "DUPLICATE_BROKER_REGISTRATION",
        `Cannot register broker ${id}: another live broker has this id, at ${await addressOf(
          znodes,
          path,
        )}. ` +
          "Stop it, or give this one another broker.id",
      );
    }
  }
}

/** Deletes the znodes that the session of an ended process still holds. */
async function deleteStaleRegistration(
  znodes: ZnodeClient,
  path: string,
  { ephemeralOwner, version }: ZnodeStat,
): Promise<void> {
  const steps: ZnodeOperation[] = [{ kind: "delete", path, version }];
  const controller = await znodes.exists(CONTROLLER);
  if (controller !== null && controller.ephemeralOwner === ephemeralOwner) {
    const { version } = controller;
    steps.push({ kind: "delete", path: CONTROLLER, version });
  }
  try {
    await znodes.multi(steps);
  } catch (error) {
    // The session has ended meanwhile, or another broker has taken over as controller.
    if (!isZkError(error, "NO_NODE", "BAD_VERSION")) throw error;
  }
}

/** A registered broker's address, in human-readable form. */
async function addressOf(znodes: ZnodeClient, path: string): Promise<string> {
  try {
    const { endpoints } = parseBroker(path, (await znodes.get(path)).data);
    const texts = endpoints.map(({ host, port }) => `${host}:${port}`);
    return texts.length === 0 ? "no address" : texts.join(", ");
  } catch (error) {
    if (isZkError(error, "NO_NODE") || error instanceof LayoutError) {
      return "an unknown address";
    }
    throw error;
  }
}

/**
 * The timeout starts again after each reconnect, because no session expires while the
 * ensemble has no leader, and a new leader gives every session its full timeout.
 *
 * @returns Whether the znode was deleted in time.
 */
function waitUntilGone(
  host: Host,
  znodes: ZnodeClient,
  { path, timeoutMs }: { path: string; timeoutMs: number },
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const startTimer = () => host.clock.after(timeoutMs, () => settle(false));
    let cancel = startTimer();
    const stopListening = znodes.onState((state) => {
      cancel();
      if (state === "connected") cancel = startTimer();
      // A new session does not have the watch of the expired one, and a closed one fails.
      if (state !== "disconnected") look();
    });
    const stop = () => {
      cancel();
      stopListening();
    };
    const settle = (isGone = true) => {
      stop();
      resolve(isGone);
    };
    const look = () => {
      znodes.exists(
        path,
        (event) => event.type === "deleted" ? settle() : look(),
      )
        .then((stat) => stat === null && settle(), (error) => {
          stop();
          reject(error);
        });
    };
    look();
  });
}
