// The features of one run of a broker: opens and starts them in order, and stops them in reverse.

import { assert } from "../../platform/base/assert.ts";
import type { HttpReply } from "../../platform/http/http_reply.ts";
import type { MbeanRow } from "../../platform/monitor/mbean.ts";
import type { FeatureRoute, Features } from "../api/broker.ts";
import type { ServedApi } from "../api/context.ts";
import type {
  BrokerFeature,
  FeatureSetup,
  RunningFeature,
  Served,
} from "../api/feature.ts";
import type { RemoteLogs } from "../common/remote_logs.ts";
import { apiTable } from "../handlers/apis.ts";

export class FeatureSet implements Features {
  /** The broker's own APIs, and those of its features. */
  readonly apis: readonly ServedApi[];
  readonly #opened: ReadonlyMap<BrokerFeature, unknown>;
  readonly #running: RunningFeature[] = [];
  #remoteLogs: RemoteLogs | undefined;

  static async open(
    features: readonly BrokerFeature[],
    setup: FeatureSetup,
  ): Promise<FeatureSet> {
    const opened = new Map<BrokerFeature, unknown>();
    for (const each of features) {
      opened.set(each, each.open && await each.open(setup));
    }
    return new FeatureSet(opened);
  }

  private constructor(opened: ReadonlyMap<BrokerFeature, unknown>) {
    this.#opened = opened;
    this.apis = apiTable([...opened.keys()]);
  }

  /** @returns The API table that clients reach. */
  start(served: Served): readonly ServedApi[] {
    let { apis } = this;
    for (const [feature, opened] of this.#opened) {
      const running = feature.start?.(served, opened) ?? {};
      this.#running.push(running);
      if (running.appendCheck) served.broker.admission.add(running.appendCheck);
      this.#remoteLogs ??= running.remoteLogs;
      apis = running.wrapApis?.(apis) ?? apis;
    }
    return apis;
  }

  get remoteLogs(): RemoteLogs {
    assert(this.#remoteLogs, "Tiered storage starts before the first read");
    return this.#remoteLogs;
  }

  get<T>(type: new (...parameters: never[]) => T): T {
    const found = this.#running.find(({ service }) => service instanceof type);
    assert(found, `No feature of this broker has a ${type.name}`);
    return found.service as T;
  }

  mbeans(): MbeanRow[] {
    return this.#running.flatMap((each) => each.mbeans?.() ?? []);
  }

  route(...call: Parameters<FeatureRoute>): Promise<HttpReply> | null {
    for (const { route } of this.#running) {
      const response = route?.(...call);
      if (response) return response;
    }
    return null;
  }

  async drain(): Promise<void> {
    for (const each of this.#running) if (each.drain) await each.drain();
  }

  stop(): void {
    for (const each of this.#running.toReversed()) each.stop?.();
  }
}
