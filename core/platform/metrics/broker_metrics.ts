// A broker's counters. They are plain number fields, since the hot path increments
// them; formatting is left to the readers.

import { DataLosses } from "./data_loss.ts";
import { Histogram } from "./histogram.ts";
import { ShareMetrics } from "./share_metrics.ts";
import { Meter, type Tick, tickFields } from "./meter.ts";
import { TieredMetrics } from "./tiered_metrics.ts";
import { RequestMetrics } from "./request_metrics.ts";

/** Client traffic on one topic, or on all. Requests count once for each partition. */
export class TopicMetrics {
  readonly messagesIn = new Meter();
  readonly bytesIn = new Meter();
  readonly bytesOut = new Meter();
  readonly bytesRejected = new Meter();
  readonly produces = new Meter();
  readonly failedProduces = new Meter();
  readonly fetches = new Meter();
  readonly failedFetches = new Meter();

  constructor(readonly name: string) {}
}

/** The traffic of one listener. */
export class ListenerMetrics {
  readonly opened = new Meter();
  readonly closed = new Meter();
  readonly requests = new Meter();
  readonly bytesIn = new Meter();
  readonly responses = new Meter();
  readonly bytesOut = new Meter();
  readonly logins = new Meter();
  readonly failedLogins = new Meter();

  constructor(readonly name: string) {}
}

/** Replication traffic between brokers. */
export class ReplicationMetrics {
  readonly bytesIn = new Meter();
  readonly bytesOut = new Meter();
  /** The part of them that is for replicas which a reassignment adds. */
  readonly movedBytesIn = new Meter();
  readonly movedBytesOut = new Meter();
  readonly isrShrinks = new Meter();
  readonly isrExpands = new Meter();
  readonly failedIsrUpdates = new Meter();
  readonly losses = new DataLosses();
  /** By the broker that served them. */
  readonly fetches = new Map<number, Meter>();
  /** By partition: its lag in records after its last fetch. */
  readonly lags = new WeakMap<object, number>();

  /** @param isMoved Whether they are for a replica that a reassignment adds. */
  copied(way: "In" | "Out", sizeBytes: number, isMoved = false): void {
    (way === "In" ? this.bytesIn : this.bytesOut).count += sizeBytes;
    if (isMoved) this[`movedBytes${way}`].count += sizeBytes;
  }

  fetched(leaderId: number): void {
    entryOf(this.fetches, leaderId, Meter).count++;
  }
}

/** Metrics of the session with the coordinator ensemble. */
export class SessionMetrics {
  readonly latency = new Histogram();
  readonly connects = new Meter();
  readonly disconnects = new Meter();
  readonly expiries = new Meter();
  readonly authFailures = new Meter();
  isConnected = false;
  /** Why the broker cannot write its metadata; `null` if it can. */
  writeProblem: () => string | null = () => null;
}

/** Totals since the broker started. */
export class BrokerMetrics {
  connectionsAccepted = 0;
  connectionsRejected = 0;
  connectionsOpen = 0;
  bytesReceived = 0;
  bytesSent = 0;
  /** Frames or bodies that could not be decoded. */
  malformedRequests = 0;
  readonly allTopics = new TopicMetrics("");
  readonly replication = new ReplicationMetrics();
  readonly session = new SessionMetrics();
  readonly tiered = new TieredMetrics();
  readonly share = new ShareMetrics();
  /** The fsyncs of segment files, and the synced writes of journals. */
  readonly fsyncs = new Histogram();
  /** Seconds that the event loop has worked. */
  readonly busy = new Meter();
  readonly elections = new Histogram();
  readonly uncleanElections = new Meter();
  readonly sessionEvictions = new Meter();
  /** Records that were produced, or fetched, in a format before that of Kafka 0.11. */
  readonly produceConversions = new Meter();
  readonly fetchConversions = new Meter();
  readonly topics = new Map<string, TopicMetrics>();
  readonly listeners = new Map<string, ListenerMetrics>();
  readonly requests = new Map<string, RequestMetrics>();

  listener(name: string): ListenerMetrics {
    return entryOf(this.listeners, name, ListenerMetrics);
  }

  request(name: string): RequestMetrics {
    return entryOf(this.requests, name, RequestMetrics);
  }

  /** Here and below, only existing topics are passed, so no client can create more metrics. */
  produced(topic: string, recordCount: number, sizeBytes: number): void {
    const one = entryOf(this.topics, topic, TopicMetrics);
    const all = this.allTopics;
    one.produces.count++;
    all.produces.count++;
    one.messagesIn.count += recordCount;
    all.messagesIn.count += recordCount;
    one.bytesIn.count += sizeBytes;
    all.bytesIn.count += sizeBytes;
  }

  fetched(topic: string, sizeBytes: number): void {
    const one = entryOf(this.topics, topic, TopicMetrics);
    const all = this.allTopics;
    one.fetches.count++;
    all.fetches.count++;
    one.bytesOut.count += sizeBytes;
    all.bytesOut.count += sizeBytes;
  }

  /** For rare events. */
  add(
    topic: string,
    what: Exclude<keyof TopicMetrics, "name">,
    amount = 1,
  ): void {
    entryOf(this.topics, topic, TopicMetrics)[what].count += amount;
    this.allTopics[what].count += amount;
  }

  tick(tick: Tick): void {
    const { allTopics, replication, session, topics, listeners } = this;
    const owners = [this, this.tiered, allTopics, replication, session];
    for (const each of [...owners, ...topics.values(), ...listeners.values()]) {
      tickFields(each, tick);
    }
    this.share.tick(tick);
    for (const each of this.requests.values()) each.tick(tick);
    for (const each of replication.fetches.values()) each.tick(tick);
  }
}

function entryOf<K, T>(
  entries: Map<K, T>,
  key: K,
  Entry: new (key: K) => T,
): T {
  let entry = entries.get(key);
  if (entry === undefined) entries.set(key, entry = new Entry(key));
  return entry;
}
