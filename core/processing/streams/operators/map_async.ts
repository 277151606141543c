// `mapValuesAsync`: starts a call for each record, and forwards the results in the order
// of the input. Calls for the same key run one after the other.
//
// Promises only mark a call as done. Results are forwarded when the task asks for them,
// so the engine stays synchronous, and the task commits only when no call is in flight.

import { decodeLatin1 } from "../../../platform/base/bytes.ts";
import type { AsyncMapOptions, Fn } from "../api.ts";
import type { Message } from "../message.ts";
import type {
  AsyncOperator,
  OperatorContext,
  SuspendedRecord,
} from "../operator_context.ts";
import type { Context, Processor } from "../processor.ts";

const OPTIONS = ["name", "concurrency", "timeoutMs"];
const DEFAULT_CONCURRENCY = 16;
const DEFAULT_TIMEOUT_MS = 30_000;
/** Records held per allowed call, so that one slow call does not idle the others. */
const BUFFER_FACTOR = 8;

interface Call<K, V, V2> {
  readonly input: Message<K, V>;
  readonly suspended: SuspendedRecord;
  /** `null` for a record without a key, which waits for no other call. */
  readonly keyId: string | null;
  /** `null` until the call is done. */
  outcome: { readonly value: V2 } | { readonly error: unknown } | null;
}

class AsyncMap<K, V, V2> implements Processor<K, V, K, V2>, AsyncOperator {
  readonly #to: Fn<K, V, PromiseLike<V2> | V2>;
  readonly #concurrency: number;
  readonly #timeoutMs: number;
  #context!: OperatorContext<K, V2>;
  /** All calls whose result is not forwarded yet, in input order. */
  readonly #calls: Call<K, V, V2>[] = [];
  /** Calls that wait only for a free slot. */
  readonly #ready: Call<K, V, V2>[] = [];
  /** For each key with a ready or running call: the calls that wait behind it. */
  readonly #waitingByKey = new Map<string, Call<K, V, V2>[]>();
  readonly #cancelTimers = new Set<() => void>();
  #running = 0;
  #isClosed = false;

  constructor(
    to: Fn<K, V, PromiseLike<V2> | V2>,
    concurrency: number,
    timeoutMs: number,
  ) {
    this.#to = to;
    this.#concurrency = concurrency;
    this.#timeoutMs = timeoutMs;
  }

  get pending(): number {
    return this.#calls.length;
  }

  get isFull(): boolean {
    return this.#calls.length >= this.#concurrency * BUFFER_FACTOR;
  }

  init(context: Context<K, V2>): void {
    this.#context = context as OperatorContext<K, V2>;
    this.#context.registerAsync(this);
  }

  process(input: Message<K, V>): void {
    const keyId = idOf(input.key);
    const suspended = this.#context.suspend();
    const call: Call<K, V, V2> = { input, suspended, keyId, outcome: null };
    this.#calls.push(call);
    if (keyId !== null) {
      const waiting = this.#waitingByKey.get(keyId);
      if (waiting !== undefined) return void waiting.push(call);
      this.#waitingByKey.set(keyId, []);
    }
    this.#ready.push(call);
    this.#startReady();
  }

  forwardNext(): boolean {
    const outcome = this.#calls[0]?.outcome ?? null;
    if (outcome === null) return false;
    const { input, suspended } = this.#calls.shift()!;
    if ("error" in outcome) suspended.fail(outcome.error);
    else {
      const value = (outcome.value ?? null) as V2;
      suspended.resume(() => this.#context.forward({ ...input, value }));
    }
    return true;
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#cancelTimers) cancel();
  }

  #startReady(): void {
    while (this.#running < this.#concurrency && this.#ready.length > 0) {
      this.#start(this.#ready.shift()!);
    }
  }

  #start(call: Call<K, V, V2>): void {
    this.#running++;
    const finish = (outcome: Call<K, V, V2>["outcome"]): void => {
      if (call.outcome !== null || this.#isClosed) return;
      cancelTimer();
      this.#cancelTimers.delete(cancelTimer);
      call.outcome = outcome;
      this.#finished(call);
    };
    const cancelTimer = this.#context.after(this.#timeoutMs, () =>
      finish({
        error: new Error(
          `the call did not finish within timeoutMs=${this.#timeoutMs}`,
        ),
      }));
    this.#cancelTimers.add(cancelTimer);
    const { value, key } = call.input;
    new Promise<V2>((resolve) => resolve(this.#to(value, key))).then(
      (value) => finish({ value }),
      (error) => finish({ error }),
    );
  }

  #finished(call: Call<K, V, V2>): void {
    this.#running--;
    if (call.keyId !== null) {
      const next = this.#waitingByKey.get(call.keyId)!.shift();
      if (next === undefined) this.#waitingByKey.delete(call.keyId);
      else this.#ready.push(next);
    }
    this.#startReady();
    if (call === this.#calls[0]) this.#context.resultReady();
  }
}

/** A text that equal keys share. */
function idOf(key: unknown): string | null {
  if (key === null || key === undefined) return null;
  if (key instanceof Uint8Array) return decodeLatin1(key);
  return typeof key === "object"
    ? JSON.stringify(key, (_, v) => typeof v === "bigint" ? `${v}` : v)
    : String(key);
}

/**
 * The processor of `mapValuesAsync`.
 *
 * @throws {TypeError} If an option is unknown, or not a positive integer.
 */
export function mapValuesAsync<K, V, V2>(
  to: Fn<K, V, PromiseLike<V2> | V2>,
  options: AsyncMapOptions = {},
): () => Processor<K, V, K, V2> {
  const { concurrency = DEFAULT_CONCURRENCY, timeoutMs = DEFAULT_TIMEOUT_MS } =
    options;
  for (const name of Object.keys(options)) {
    if (OPTIONS.includes(name)) continue;
    throw new TypeError(
      `mapValuesAsync: options.${name} is unknown, expected ${
        OPTIONS.join(", ")
      }`,
    );
  }
  for (const [name, value] of Object.entries({ concurrency, timeoutMs })) {
    if (Number.isInteger(value) && value > 0) continue;
    throw new TypeError(
      `mapValuesAsync: options.${name} must be a positive integer, got ${value}`,
    );
  }
  return () => new AsyncMap(to, concurrency, timeoutMs);
}
