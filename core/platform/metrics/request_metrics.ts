// The metrics of one request type.

import { Histogram } from "./histogram.ts";
import { Meter, type Tick, tickFields } from "./meter.ts";

/** The timestamps of one request, on the monotonic clock. */
export interface RequestTimes {
  /** Its last byte was read. */
  readonly receivedMs: number;
  /** The earlier requests on its connection no longer block it. */
  readonly beganMs: number;
  /** Local processing has ended. The request may still wait for records, replicas, disks or group members. */
  readonly handledMs: number;
  /** Its response is ready. */
  readonly respondedMs: number;
  /** The responses before it have been sent. */
  readonly sendingMs: number;
  /** The response's last byte was written to the socket. */
  readonly sentMs: number;
}

/** A completed request. */
export interface EndedRequest extends RequestTimes {
  readonly name: string;
  /** The client and the result; nothing of the request's body, which may hold records and passwords. */
  readonly facts: Readonly<Record<string, string | number>>;
}

/** The parts of a request's time, by Kafka's names for them. */
export function phasesOf(
  times: RequestTimes,
): [name: string, fromMs: number, toMs: number][] {
  return [
    ["requestQueue", times.receivedMs, times.beganMs],
    ["local", times.beganMs, times.handledMs],
    ["remote", times.handledMs, times.respondedMs],
    ["responseQueue", times.respondedMs, times.sendingMs],
    ["send", times.sendingMs, times.sentMs],
  ];
}

/** Times are in milliseconds. */
export class RequestMetrics {
  readonly total = new Histogram();
  readonly requestQueue = new Histogram();
  readonly local = new Histogram();
  readonly remote = new Histogram();
  readonly responseQueue = new Histogram();
  readonly responseSend = new Histogram();
  readonly throttle = new Histogram();
  readonly bytes = new Histogram(1);
  readonly byVersion = new Map<number, Meter>();
  /** Counts all parts of responses; 0 is for those without an error. */
  readonly byErrorCode = new Map<number, Meter>();
  /** Started, with no response yet. */
  waitingCount = 0;

  /** @param name The API's name, or `FetchConsumer`, `FetchFollower`. */
  constructor(readonly name: string) {}

  countRequest(version: number, sizeBytes: number): void {
    meterOf(this.byVersion, version).count++;
    this.bytes.add(sizeBytes);
  }

  countError(errorCode: number): void {
    meterOf(this.byErrorCode, errorCode).count++;
  }

  addTimes(times: RequestTimes, throttleMs: number): void {
    this.total.add(times.sentMs - times.receivedMs);
    this.requestQueue.add(times.beganMs - times.receivedMs);
    this.local.add(times.handledMs - times.beganMs);
    this.remote.add(times.respondedMs - times.handledMs);
    this.responseQueue.add(times.sendingMs - times.respondedMs);
    this.responseSend.add(times.sentMs - times.sendingMs);
    this.throttle.add(throttleMs);
  }

  tick(tick: Tick): void {
    tickFields(this, tick);
    for (const meter of this.byVersion.values()) meter.tick(tick);
    for (const meter of this.byErrorCode.values()) meter.tick(tick);
  }
}

function meterOf(meters: Map<number, Meter>, key: number): Meter {
  let meter = meters.get(key);
  if (meter === undefined) meters.set(key, meter = new Meter());
  return meter;
}
