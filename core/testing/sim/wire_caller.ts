// A simulated client that sends a broker one wire request at a time and can never count
// on a response: connections break, brokers crash, links are blocked.

import {
  type Address,
  type Host,
  HostError,
  sleep,
} from "../../platform/host/host.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import type {
  Infer,
  InferInput,
  MessageSchema,
} from "../../platform/wire/kafka/schema.ts";
import { TestClient } from "../fixtures/broker_fixture.ts";
import type { SimRandom } from "./random.ts";

type Keyed = MessageSchema & { readonly key: number };

/** Retriable error codes. The request may still have taken effect. */
const RETRIABLE: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.COORDINATOR_NOT_AVAILABLE,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.NOT_COORDINATOR,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNSTABLE_OFFSET_COMMIT,
]);

/** Error codes which guarantee that the request had no effect. */
const CERTAIN: ReadonlySet<number> = new Set([
  ErrorCode.CONCURRENT_TRANSACTIONS,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.NOT_ENOUGH_REPLICAS,
  ErrorCode.OFFSET_NOT_AVAILABLE,
  ErrorCode.UNSTABLE_OFFSET_COMMIT,
]);

const TIMEOUT_MS = 3000;

/** After this time, a request that timed out is either lost or fully processed. */
const FORGOTTEN_MS = 15_000;

/** No response arrived in time, or none can arrive any more. */
class NoResponse extends Error {
  override readonly name = "NoResponse";
  /** Whether the request may still be in progress. */
  readonly isInFlight: boolean;

  constructor(message: string, isInFlight: boolean) {
    super(message);
    this.isInFlight = isInFlight;
  }
}

/** A response, after any number of retries. */
interface TimedResponse<T> {
  readonly reply: T;
  readonly code: number;
  /** False if an earlier attempt may have taken effect. */
  readonly isFirst: boolean;
}

export class SimWireCaller {
  readonly #host: Host;
  readonly #address: Address;
  readonly #random: SimRandom;
  #client: TestClient | null = null;

  constructor(host: Host, address: Address, random: SimRandom) {
    this.#host = host;
    this.#address = address;
    this.#random = random;
  }

  /**
   * Retries a request until the response is not a retriable error.
   *
   * @param isPatient Before a retry, waits until an earlier attempt can no longer arrive
   * late and take effect after the retry's response.
   */
  async ask<const Q extends Keyed, const R extends Keyed>(
    pair: readonly [Q, R],
    version: number,
    body: InferInput<Q>,
    codeOf: (response: Infer<R>) => number,
    isPatient = false,
  ): Promise<TimedResponse<Infer<R>>> {
    let isFirst = true;
    for (;;) {
      try {
        const reply = await this.#call(pair, version, body);
        const code = codeOf(reply);
        if (!RETRIABLE.has(code)) return { reply, code, isFirst };
        if (!CERTAIN.has(code)) isFirst = false;
      } catch (error) {
        if (!(error instanceof NoResponse)) throw error;
        isFirst = false;
        if (isPatient && error.isInFlight) {
          await sleep(this.#host.clock, FORGOTTEN_MS);
        }
      }
      await sleep(this.#host.clock, this.#random.between(5, 300));
    }
  }

  close(): void {
    this.#client?.io.close();
    this.#client = null;
  }

  /** @throws {NoResponse} */
  async #call<const Q extends Keyed, const R extends Keyed>(
    pair: readonly [Q, R],
    version: number,
    body: InferInput<Q>,
  ): Promise<Infer<R>> {
    let isLate = false;
    const late = Promise.withResolvers<never>();
    const callOff = this.#host.clock.after(TIMEOUT_MS, () => {
      isLate = true;
      late.reject(new NoResponse("late", true));
    });
    try {
      const asked = (async () => {
        const client = this.#client ??
          new TestClient(await this.#host.net.connect(this.#address));
        if (!isLate) this.#client = client;
        return await client.call(pair, version, body);
      })();
      asked.catch(() => {}); // Ignore a late failure.
      return await Promise.race([asked, late.promise]);
    } catch (error) {
      this.close();
      const isLost = error instanceof HostError ||
        /has closed/.test(String(error));
      if (error instanceof NoResponse || !isLost) throw error;
      throw new NoResponse(String(error), false);
    } finally {
      callOff();
    }
  }
}
