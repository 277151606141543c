// Queries the status of an ensemble's servers, kq's or ZooKeeper's, with four-letter
// commands.
//
// Every server supports `srvr`. Fields that only `mntr` and `conf` provide are null if
// a server does not serve those.
//
// Source: ZooKeeper documentation, "The Four Letter Words", "ZooKeeper Monitor
// Guide".

import {
  type Address,
  type Host,
  HostError,
  type HostErrorKind,
} from "../platform/host/host.ts";
import { askWord, responseFields } from "./four_letter_client.ts";
import {
  type Member,
  QuorumConfig,
  QuorumConfigError,
} from "./quorum/quorum_config.ts";

/** The status of one server. */
export interface ServerStatus {
  readonly address: Address;
  /** Its id; `null` if it does not report one, or is standalone. */
  readonly id: number | null;
  /** `leader`, `follower`, `observer`, `standalone`, `read-only`; `null` while it does not serve. */
  readonly mode: string | null;
  readonly zxid: bigint | null;
  readonly latencyMinMs: number | null;
  readonly latencyAvgMs: number | null;
  readonly latencyMaxMs: number | null;
  readonly outstandingCount: number | null;
  readonly connectionCount: number | null;
  readonly sessionCount: number | null;
  readonly znodeCount: number | null;
  readonly fsyncAvgMs: number | null;
  readonly fsyncMaxMs: number | null;
  readonly uptimeMs: number | null;
  readonly version: string | null;
  /** Diverged histories that it keeps; only kq reports them. */
  readonly setAsideCount: number | null;
  /** The members of its ensemble; `null` if it does not report them, or is standalone. */
  readonly members: QuorumConfig | null;
  /** Why it could not be queried. */
  readonly error: string | null;
  /** Why the server could not be reached. */
  readonly errorKind?: HostErrorKind;
}

/** Queries one server. */
export async function serverStatus(
  host: Host,
  address: Address,
  timeoutMs: number,
): Promise<ServerStatus> {
  const ask = async (word: string) =>
    responseFields(await askWord(host, address, word, timeoutMs));
  try {
    const srvr = await ask("srvr");
    const [mntr, conf] = await Promise.all([
      ask("mntr"),
      askWord(host, address, "conf", timeoutMs),
    ]);
    return statusOf(address, { srvr, mntr, conf });
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    return {
      ...statusOf(address, { srvr: new Map(), mntr: new Map(), conf: "" }),
      error: error.message,
      errorKind: error.kind,
    };
  }
}

interface Results {
  readonly srvr: ReadonlyMap<string, string>;
  readonly mntr: ReadonlyMap<string, string>;
  readonly conf: string;
}

function statusOf(
  address: Address,
  { srvr, mntr, conf }: Results,
): ServerStatus {
  const latency = srvr.get("Latency min/avg/max")?.split("/") ?? [];
  const mode = srvr.get("Mode") ?? null;
  const zxid = srvr.get("Zxid");
  const id = numberOf(responseFields(conf).get("serverId"));
  const version = srvr.get("Zookeeper version")?.split(",")[0];
  return {
    address,
    id: mode === "standalone" ? null : id,
    mode,
    zxid: zxid !== undefined && /^0x[0-9a-f]+$/.test(zxid)
      ? BigInt(zxid)
      : null,
    latencyMinMs: numberOf(latency[0]),
    latencyAvgMs: numberOf(latency[1]),
    latencyMaxMs: numberOf(latency[2]),
    outstandingCount: numberOf(srvr.get("Outstanding")),
    connectionCount: numberOf(srvr.get("Connections")),
    sessionCount: numberOf(mntr.get("zk_global_sessions")),
    znodeCount: numberOf(srvr.get("Node count")),
    fsyncAvgMs: numberOf(mntr.get("zk_avg_fsynctime")),
    fsyncMaxMs: numberOf(mntr.get("zk_max_fsynctime")),
    uptimeMs: numberOf(mntr.get("zk_uptime")),
    version: version ?? null,
    setAsideCount: numberOf(mntr.get("zk_set_aside_histories")),
    members: membersOf(conf),
    error: mode === null ? "does not serve now" : null,
  };
}

function membersOf(conf: string): QuorumConfig | null {
  const text = conf.slice(conf.indexOf("membership:"));
  if (!text.startsWith("membership:")) return null;
  try {
    return QuorumConfig.parse(text);
  } catch (error) {
    if (error instanceof QuorumConfigError) return null;
    throw error;
  }
}

function numberOf(text: string | undefined): number | null {
  const value = Number(text);
  return text === undefined || text === "" || Number.isNaN(value)
    ? null
    : value;
}

/** The status of an ensemble, as its servers report it. */
export interface EnsembleStatus {
  readonly servers: readonly ServerStatus[];
  /** Whether there is a leader with a quorum, or a standalone server. */
  readonly hasQuorum: boolean;
  readonly leader: ServerStatus | null;
  /** The servers that serve under the leader, and the leader. */
  readonly serving: readonly ServerStatus[];
  /** The newest members that a server reports; the leader's, if they have no version. */
  readonly members: QuorumConfig | null;
  /** Serving voters that count other voters than `members` has, so that an election cannot rely on them. */
  readonly disagreeing: readonly ServerStatus[];
  readonly voterCount: number | null;
  /** Voting servers that serve. */
  readonly servingVoterCount: number;
  /** Standalone servers beside members of an ensemble: their clients see other data. */
  readonly detached: readonly ServerStatus[];
}

/**
 * Combines the status of several servers. A leader leads only with a quorum, and a
 * follower serves only under a leader, so either shows that there is a quorum.
 */
export function ensembleStatus(
  servers: readonly ServerStatus[],
): EnsembleStatus {
  const serves = new Set(["leader", "follower", "observer", "standalone"]);
  const hasMembers = servers.some(({ mode }) =>
    mode !== null && mode !== "standalone"
  );
  const detached = servers.filter(({ mode }) =>
    hasMembers && mode === "standalone"
  );
  const serving = servers.filter((server) =>
    server.mode !== null && serves.has(server.mode) &&
    !detached.includes(server)
  );
  const members = newestMembers(serving);
  const voters = serving.filter(({ id, mode }) =>
    mode !== "observer" && (id === null || members?.isVoter(id) !== false)
  );
  return {
    servers,
    serving,
    members,
    disagreeing: voters.filter((server) =>
      server.members !== null && voterIds(server.members) !== voterIds(members!)
    ),
    hasQuorum: serving.length > 0,
    leader:
      serving.find(({ mode }) => mode === "leader" || mode === "standalone") ??
        null,
    voterCount: members?.voterCount ?? null,
    // One server may be queried under two names.
    servingVoterCount:
      new Set(voters.map((server) => server.id ?? server)).size,
    detached,
  };
}

/** Describes a server of `EnsembleStatus.detached`. */
export function detachedText({ address }: ServerStatus): string {
  return `${address.host}:${address.port} runs standalone, outside the ensemble`;
}

/** Describes a server of `EnsembleStatus.disagreeing`. */
export function disagreementText({ address, members }: ServerStatus): string {
  return `${address.host}:${address.port} has the voters ${
    voterIds(members!)
  }, unlike the leader; ` +
    "restart the outdated servers with the same server.N lines and reconfigEnabled as the others";
}

function voterIds(config: QuorumConfig): string {
  return [...config.members.keys()].filter((id) => config.isVoter(id)).join(
    ", ",
  );
}

function newestMembers(servers: readonly ServerStatus[]): QuorumConfig | null {
  let newest = servers.find(({ mode }) => mode === "leader")?.members ?? null;
  for (const { members } of servers) {
    if (members === null) continue;
    if (newest === null || members.version > newest.version) newest = members;
  }
  return newest;
}

/** Servers of the ensemble whose client addresses are known, but that were not queried. */
export function otherMembers(servers: readonly ServerStatus[]): Address[] {
  const asked = new Set(servers.map(({ id }) => id));
  return [...newestMembers(servers)?.members.values() ?? []].flatMap((member) =>
    asked.has(member.id) ? [] : clientAddressOf(member) ?? []
  );
}

/** Where other machines reach a member's client port; `null` if its server line has none. */
export function clientAddressOf({ client, quorum }: Member): Address | null {
  if (client === null) return null;
  const isAny = client.host === "0.0.0.0" || client.host === "";
  return isAny ? { host: quorum.host, port: client.port } : client;
}
