// What flows between the operators of a table: a key's new value together with the one
// before it.

import type { RecordHeader } from "../message.ts";
import type { OperatorContext } from "../operator_context.ts";
import type { RecordContext, Stamped } from "../stores/store_context.ts";

/** A change of one key. */
export interface Update<V> {
  /** `null`: deleted. */
  readonly value: V | null;
  /** `null` also if it was not requested. */
  readonly old: V | null;
  /** False if the table already has a newer value, as versioned tables may. */
  readonly isLatest: boolean;
}

/** A record between two operators of a table. */
export interface UpdateMessage<K, V> {
  readonly key: K;
  readonly value: Update<V>;
  readonly timestampMs: number;
  readonly headers?: readonly RecordHeader[];
}

/** A store that can hold changes back. */
interface ChangeSource<K, V> {
  onChange(
    listener: (
      key: K,
      value: Stamped<V> | null,
      old: Stamped<V> | null,
      by: RecordContext,
    ) => void,
    wantsOld: boolean,
  ): boolean;
}

/**
 * Forwards the changes of a store: at once, or when its cache flushes them.
 *
 * @param sendsOld Whether downstream operators need the old values.
 */
export class UpdateForwarder<K, V> {
  readonly #context: OperatorContext<K, Update<V>>;
  readonly #sendsOld: boolean;
  readonly #isCached: boolean;

  constructor(
    context: OperatorContext<K, Update<V>>,
    store: ChangeSource<K, V> | null,
    sendsOld: boolean,
  ) {
    this.#context = context;
    this.#sendsOld = sendsOld;
    this.#isCached = store?.onChange((key, value, old, by) =>
      context.forward({
        key,
        value: {
          value: value?.value ?? null,
          old: old?.value ?? null,
          isLatest: true,
        },
        timestampMs: value?.timestampMs ?? by.timestampMs,
        headers: by.headers,
      }), sendsOld) ?? false;
  }

  /** Whether old values are forwarded immediately, and so must be kept unmodified. */
  get needsOld(): boolean {
    return this.#sendsOld && !this.#isCached;
  }

  forward(message: UpdateMessage<K, V>): void {
    if (this.#isCached) return;
    const { old, ...update } = message.value;
    this.#context.forward(
      this.#sendsOld || old === null
        ? message
        : { ...message, value: { ...update, old: null } },
    );
  }
}
