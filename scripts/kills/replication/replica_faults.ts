// Seeded faults for the brokers of a cluster. A fault is over when everything that it
// stopped is running again.

import type { SimRandom } from "../../../core/testing/sim/random.ts";
import { pause } from "../../../core/testing/wait_until.ts";
import type { BrokerCluster } from "../../harness/brokers/broker_cluster.ts";
import type { ClusterBroker } from "../../harness/brokers/cluster_broker.ts";
import type {
  OwnNetwork,
  Place,
} from "../../harness/environment/own_network.ts";

interface Fault {
  /** A description of the fault. */
  readonly kind: string;
  readonly victims: readonly ClusterBroker[];
  /** Resolves once it is over; calls back when a cleanly stopped broker returns. */
  readonly strike: (onReturn?: () => void) => Promise<void>;
}

interface Draw {
  readonly cluster: BrokerCluster;
  readonly random: SimRandom;
  /** The maximum duration of any fault, not counting a broker's startup. */
  readonly longestMs: number;
  /** True if the only faults are kills and stops of single brokers. */
  readonly endsOnly?: boolean;
}

/** The maximum downtime of a stopped process. */
const DOWNTIME_MAX_MS = 4000;
const PAUSE_MAX_MS = 30_000;
/** The maximum time that a link is blocked or slow, or a disk full. */
const AILING_MAX_MS = 15_000;

type Kind = (draw: Draw) => Fault | Promise<Fault>;

const oneKilled: Kind = (draw) => killed("kill -9", [anyOf(draw)], draw);

/** All entries are equally likely. */
const KINDS: readonly Kind[] = [
  oneKilled,
  oneKilled,
  async (draw) => {
    const controller = await draw.cluster.controller() ?? anyOf(draw);
    return killed("kill -9 of the controller", [controller], draw);
  },
  (draw) => killed("kill -9 of all", draw.cluster.brokers, draw),
  ended,
  ended,
  paused,
  coordinatorKilled,
];

/** Faults that need a separate host and disk for each broker. */
const OWN_KINDS: readonly Kind[] = [cut, cut, slowed, filled, failed];

/** The next fault. */
export async function drawFault(draw: Draw): Promise<Fault> {
  if (draw.endsOnly) return await draw.random.pick([oneKilled, ended])(draw);
  const isApart = draw.cluster.network !== null;
  const kinds = isApart ? [...KINDS, ...OWN_KINDS] : KINDS;
  return await draw.random.pick(kinds)(draw);
}

/** A random duration, at least a seventh of the maximum. */
function duration({ random, longestMs }: Draw, maxMs: number): number {
  const ms = Math.min(maxMs, longestMs);
  return random.between(ms / 7, ms);
}

function anyOf({ cluster, random }: Draw): ClusterBroker {
  return random.pick(cluster.brokers);
}

function killed(
  kind: string,
  victims: readonly ClusterBroker[],
  draw: Draw,
): Fault {
  const downtimeMs = victims.map(() => duration(draw, DOWNTIME_MAX_MS));
  return {
    kind,
    victims,
    strike: async () => {
      await Promise.all(victims.map(async (victim, index) => {
        await victim.end("SIGKILL");
        await pause(downtimeMs[index]);
        await victim.start();
      }));
    },
  };
}

function ended(draw: Draw): Fault {
  const victim = anyOf(draw);
  const downtimeMs = duration(draw, DOWNTIME_MAX_MS);
  return {
    kind: "SIGTERM",
    victims: [victim],
    strike: async (onReturn) => {
      await victim.end("SIGTERM");
      await pause(downtimeMs);
      onReturn?.();
      await victim.start();
    },
  };
}

function paused(draw: Draw): Fault {
  const victim = anyOf(draw);
  return ailing("SIGSTOP", victim, {
    ms: duration(draw, PAUSE_MAX_MS),
    begin: () => victim.signal("SIGSTOP"),
    end: () => victim.signal("SIGCONT"),
  });
}

async function coordinatorKilled(draw: Draw): Promise<Fault> {
  const { cluster } = draw;
  if (cluster.quorum !== null) {
    const id = await cluster.quorum.leaderId();
    const leader = id === null ? anyOf(draw) : cluster.broker(id);
    return killed("kill -9 of the quorum's leader", [leader], draw);
  }
  const downtimeMs = duration(draw, DOWNTIME_MAX_MS);
  return {
    kind: "kill -9 of the coordinator",
    victims: [],
    strike: async () => {
      await cluster.killCoordinator();
      await pause(downtimeMs);
      await cluster.startCoordinator();
    },
  };
}

/** Drops one broker's traffic to some of the others. */
function cut(draw: Draw): Fault {
  const network = ownNetwork(draw);
  const { cluster: { brokers }, random } = draw;
  const victim = anyOf(draw);
  const others: Place[] = brokers.filter((each) => each !== victim)
    .map(({ id }) => id);
  const [kind, lost] = random.pick<[string, [Place, Place][]]>([
    ["cut off from a broker, one way", [[victim.id, random.pick(others)]]],
    [
      "cut off from coordinator and clients, one way",
      [random.chance(0.5) ? [victim.id, "outside"] : ["outside", victim.id]],
    ],
    [
      "nothing it sends arrives",
      [...others, "outside" as const].map((to) => [victim.id, to]),
    ],
  ]);
  return ailing(kind, victim, {
    ms: duration(draw, AILING_MAX_MS),
    begin: () => Promise.all(lost.map(([from, to]) => network.cut(from, to))),
    end: () => Promise.all(lost.map(([from, to]) => network.heal(from, to))),
  });
}

function slowed(draw: Draw): Fault {
  const network = ownNetwork(draw);
  const victim = anyOf(draw);
  return ailing("slow link", victim, {
    ms: duration(draw, AILING_MAX_MS),
    begin: () => network.slow(victim.id),
    end: () => network.quicken(victim.id),
  });
}

function filled(draw: Draw): Fault {
  const victim = anyOf(draw);
  return ailing("full disk", victim, {
    ms: duration(draw, AILING_MAX_MS),
    begin: () => victim.disk!.fill(),
    end: () => victim.disk!.empty(),
  });
}

/** A broker's disk fails; the broker exits by itself or is stopped, and is then restarted. */
function failed(draw: Draw): Fault {
  const victim = anyOf(draw);
  const ms = duration(draw, AILING_MAX_MS);
  if (!victim.disk!.canFail) return filled(draw);
  return {
    kind: "failing disk",
    victims: [victim],
    strike: async () => {
      await victim.disk!.fail();
      await pause(ms);
      await victim.end("SIGTERM");
      await victim.disk!.repair();
      await victim.start();
    },
  };
}

function ownNetwork({ cluster: { network } }: Draw): OwnNetwork {
  if (network === null) throw new Error("the brokers share one host");
  return network;
}

/** A transient fault that stops no process. */
function ailing(
  kind: string,
  victim: ClusterBroker,
  { ms, begin, end }: {
    readonly ms: number;
    readonly begin: () => unknown;
    readonly end: () => unknown;
  },
): Fault {
  return {
    kind,
    victims: [victim],
    strike: async () => {
      await begin();
      await pause(ms);
      await end();
    },
  };
}
