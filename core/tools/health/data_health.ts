// What kq brokers report about their coordinator and about data that is lost or not served.

import type { Admin } from "../../client/admin.ts";
import {
  asError,
  isNetworkFailure,
  isUnsupported,
} from "../../client/client_error.ts";
import { HostError } from "../../platform/host/host.ts";
import { called, figureOf } from "../brokers/broker_metrics.ts";
import { markedBrokers } from "../brokers/broker_marks.ts";
import {
  type NotChecked,
  notChecked,
  unsupportedCheck,
} from "../cli/check_result.ts";
import type { MbeanValues } from "../../client/admin/mbeans.ts";
import { brokerList } from "../../replication/metadata/replica_logs.ts";
import { oneBroker } from "../connection/time_limits.ts";
import { isDenied } from "../inventory/read_errors.ts";
import { blockedPorts } from "./link_health.ts";
import { commandLine } from "../../platform/base/command_call.ts";

export const DATA_HEALTH_MBEANS: readonly string[] = [
  "kafka.server:type=SessionExpireListener,name=SessionState",
  "kafka.log:type=LogManager,name=LogDirectoryOffline,*",
  "kq:type=MetadataWrites",
  "kq:type=SetAsideLogs",
  "kq:type=DataLoss,*",
  "kq:type=Recovery",
  "kq:type=LogDirectory,*",
  "kq:type=Availability",
  "kq:type=DemotedBroker,*",
  "kq:type=BadReplica,*",
];

/** Doctor has a check of its own for this. */
const TIERED_OUTAGE = "kq:type=TieredOutage";

interface DataHealth {
  /** One line for each problem that keeps the cluster from working until it is repaired. */
  readonly problems: string[];
  /** One line each: lost records and logs set aside. Waiting does not repair these. */
  readonly dataProblems: string[];
  /** A broker with a wrong clock serves, so these are apart from `problems`. */
  readonly clockProblems: string[];
  /** Whether no broker has a connection to the coordinator. */
  readonly lacksCoordinator: boolean;
  /** The brokers with a log directory that is offline, stalled or full. */
  readonly diskFailures: ReadonlySet<number>;
  readonly badReplicas: BadReplica[];
  /** Internal topics that the controller has yet to replicate to more nodes. */
  readonly growingTopics: ReadonlySet<string>;
  /** Topics with one replica on a larger cluster, which no user has chosen. */
  readonly unreplicatedTopics: ReadonlySet<string>;
  readonly maintenanceBrokers: readonly number[];
  /** Removed and drained brokers, which get no replicas. */
  readonly closedBrokers: readonly number[];
}

/** A replica that a comparison has found to be wrong, and that is not rebuilt yet. */
export interface BadReplica {
  readonly brokerId: number;
  readonly topic: string;
  readonly partition: number;
}

/** A broker's values for `DATA_HEALTH_MBEANS`. */
export interface BrokerReport {
  readonly id: number;
  readonly mbeans: readonly MbeanValues[];
  readonly error: Error | null;
  /** Set if the broker responds, but denies the request or is not kq. That is no problem of the cluster. */
  readonly withheld?: "denied" | "unsupported";
}

/** Brokers other than kq report nothing. */
export function brokerReports(
  admin: Admin,
  brokerIds: Iterable<number>,
): Promise<BrokerReport[]> {
  return Promise.all(
    [...brokerIds].sort((a, b) => a - b).map((id) => reportOf(admin, id)),
  );
}

async function reportOf(admin: Admin, id: number): Promise<BrokerReport> {
  const patterns = [...DATA_HEALTH_MBEANS, TIERED_OUTAGE];
  try {
    const mbeans = await admin.readMbeans(
      id,
      patterns,
      oneBroker(admin.cluster),
    );
    return { id, mbeans, error: null };
  } catch (error) {
    const empty = { id, mbeans: [], error: null };
    if (isDenied(error)) return { ...empty, withheld: "denied" };
    if (isUnsupported(error)) return { ...empty, withheld: "unsupported" };
    return { ...empty, error: asError(error) };
  }
}

export const CLUSTER_DENIED: NotChecked = notChecked(
  "voters, disks and lost records",
  "this user is not authorized to describe the cluster",
);

/** What `judgeDataHealth` cannot tell from these reports. */
export function withheldChecks(reports: readonly BrokerReport[]): NotChecked[] {
  const others = reports.filter(({ withheld }) => withheld === "unsupported");
  return [
    ...reports.some(({ withheld }) => withheld === "denied")
      ? [CLUSTER_DENIED]
      : [],
    ...others.length === 0 ? [] : [unsupportedCheck(
      `the disks and lost records of ${brokerList(others.map(({ id }) => id))}`,
      "only kq brokers report them",
    )],
  ];
}

/**
 * A broker that does not respond, or fails the request, is a problem.
 *
 * @param hidden The brokers that respond to other brokers, but not to this client.
 */
export function judgeDataHealth(
  brokers: readonly BrokerReport[],
  hidden: ReadonlySet<number> = new Set(),
): DataHealth {
  const problems: string[] = [];
  const dataProblems: string[] = [];
  const clockProblems: string[] = [];
  const diskFailures = new Set<number>();
  // If other brokers miss it too, the client's hint about advertised.listeners would mislead.
  const hasWitness = brokers.some(({ mbeans }) =>
    called(mbeans, "Availability").length > 0
  );
  const reasonOf = (error: Error): string =>
    hasWitness && error instanceof HostError && error.cause instanceof HostError
      ? error.cause.message
      : error.message;
  const blocked = blockedPorts(brokers);
  for (const { id, error } of brokers) {
    // `linkHealth` names a blocked port.
    if (error === null || (hidden.has(id) && blocked.has(id))) continue;
    const what = isNetworkFailure(error)
      ? "does not respond"
      : "cannot be checked";
    problems.push(
      hidden.has(id)
        ? `this client cannot reach broker ${id}, although the other brokers can: ${error.message} (check the network from this machine, whether the broker's port is blocked, and advertised.listeners)`
        : `broker ${id} ${what}: ${reasonOf(error)}`,
    );
  }
  const cutOff = brokers.filter(({ mbeans }) =>
    called(mbeans, "SessionState").some(({ attributes }) =>
      attributes.Value !== "CONNECTED"
    )
  ).map(({ id }) => id);
  if (cutOff.length > 0) {
    problems.push(
      `no connection to the coordinator on broker ${cutOff.join(", ")}: ` +
        "no leader can be elected until most controllers or ensemble servers run",
    );
  }
  for (const { id, mbeans } of brokers) {
    for (const { attributes } of called(mbeans, "MetadataWrites")) {
      if (!attributes.Message || cutOff.includes(id)) continue;
      problems.push(
        `broker ${id} cannot write its metadata: ${attributes.Message}`,
      );
    }
    for (const { keys, attributes } of called(mbeans, "LogDirectoryOffline")) {
      if (!Number(attributes.Value)) continue;
      diskFailures.add(id);
      problems.push(
        `broker ${id}: the log directory ${keys.logDirectory} is offline (repair it, then restart this broker)`,
      );
    }
    for (const { attributes } of called(mbeans, "LogDirectory")) {
      if (Number(attributes.Stalled) || Number(attributes.Full)) {
        diskFailures.add(id);
      }
      if (Number(attributes.Stalled)) {
        problems.push(
          `broker ${id}: the disk of "${attributes.Path}" does not take writes (check the device and its free space)`,
        );
      } else if (Number(attributes.Full)) {
        problems.push(
          `broker ${id}: the disk of "${attributes.Path}" is nearly full, and rejects writes (free some space)`,
        );
      }
    }
    for (const { attributes } of called(mbeans, "Availability")) {
      const { StalledFollowers: stalled } = attributes;
      if (stalled) {
        problems.push(
          `broker ${id} gets no fetch from its in-sync follower ${stalled}: writes with acks=all wait`,
        );
      }
      if (attributes.StalledRetries) {
        problems.push(`broker ${id} ${attributes.StalledRetries}`);
      }
      const skewMs = Number(attributes.ClockSkewMs);
      if (skewMs) {
        clockProblems.push(
          `broker ${id}: its clock is ${
            Math.round(Math.abs(skewMs) / 1000)
          } s ${
            skewMs > 0 ? "ahead of" : "behind"
          } other brokers' clocks (check the machine's time synchronization)`,
        );
      }
      if (Number(attributes.UnloadedOffsetsPartitionCount)) {
        problems.push(
          `broker ${id} has not loaded ${attributes.UnloadedOffsetsPartitionCount} of its partitions of __consumer_offsets: offset commits fail (see the broker's log)`,
        );
      }
    }
    const waiting = figureOf(
      called(mbeans, "Recovery"),
      "WaitingPartitionCount",
    );
    if (waiting) {
      problems.push(
        `partitions whose election waits for offline replicas: ${waiting} (start them, or see what an election would lose: kq election unclean TOPIC --dry-run)`,
      );
    }
    for (const { attributes } of called(mbeans, "TieredOutage")) {
      dataProblems.push(
        `broker ${id}: tiered storage fails for ${attributes.PartitionCount} of its partitions: ${attributes.Message}`,
      );
    }
    const count = figureOf(called(mbeans, "SetAsideLogs"), "LogCount");
    if (count) {
      dataProblems.push(
        `broker ${id} has set aside ${count} log${
          count === 1 ? "" : "s"
        } that the metadata does not list ` +
          "(see the broker's log; kq cluster recover restores missing topics)",
      );
    }
    for (const { keys, attributes } of called(mbeans, "DataLoss")) {
      dataProblems.push(
        `broker ${id}: ${attributes.Message} (to clear this report: ${
          commandLine({
            command: "cluster losses",
            args: [keys.topic],
            flags: { acknowledge: true },
          })
        })`,
      );
    }
    for (const { attributes } of called(mbeans, "BadReplica")) {
      dataProblems.push(`broker ${id}: ${attributes.Message}`);
    }
  }
  const badReplicas = brokers.flatMap(({ id, mbeans }) =>
    called(mbeans, "BadReplica").map(({ keys }) => ({
      brokerId: id,
      topic: keys.topic,
      partition: Number(keys.partition),
    }))
  );
  const topicsIn = (attribute: string): Set<string> =>
    new Set(
      brokers.flatMap(({ mbeans }) => called(mbeans, "Availability")).flatMap((
        { attributes: { [attribute]: names } },
      ) => names ? String(names).split(", ") : []),
    );
  return {
    problems,
    dataProblems,
    clockProblems,
    lacksCoordinator: cutOff.length > 0 && cutOff.length === brokers.length,
    diskFailures,
    badReplicas,
    growingTopics: topicsIn("GrowingTopics"),
    unreplicatedTopics: topicsIn("UnreplicatedTopics"),
    closedBrokers: (["removed", "drained"] as const).flatMap((mark) =>
      markedBrokers(brokers.flatMap(({ mbeans }) => mbeans), mark) ?? []
    ),
    maintenanceBrokers:
      markedBrokers(brokers.flatMap(({ mbeans }) => mbeans), "maintenance") ??
        [],
  };
}
