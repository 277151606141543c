// Finds calls of `subscribe` that mean one thing in KafkaJS and another in Kafka.

import type { ClientHost } from "../../platform/host/host.ts";
import type { OffsetReset } from "../consumer/consumer_settings.ts";

export type SubscribedTopics = readonly string[] | RegExp;

/**
 * Warns of a subscription that may read fewer topics than the program means.
 *
 * @param unread The previous subscription, if the consumer has not polled since.
 */
export function checkSubscription(
  host: ClientHost,
  unread: SubscribedTopics,
  wanted: SubscribedTopics,
): void {
  const dropped = [unread].flat().map(String).filter((name) =>
    wanted instanceof RegExp
      ? name !== String(wanted) && name.match(wanted)?.[0] !== name
      : !wanted.includes(name)
  );
  if (dropped.length > 0) {
    host.warn?.(
      `subscribe: this call replaces the subscription to ${
        dropped.join(", ")
      } ` +
        "before anything was read; to read both, pass all topics in one call",
    );
  }
  if (!(wanted instanceof RegExp)) return;
  const [, start, text, end] =
    /^(\^?)((?:[\w.-]|\\[.-])+)(\$?)$/.exec(wanted.source) ?? [];
  if (!start === !end) return;
  const wider = start ? `${text}.*` : `.*${text}`;
  host.warn?.(
    `subscribe: the pattern ${wanted} must match the whole topic name; ` +
      `to read longer names too, write /${wider}/${wanted.flags}`,
  );
}

/** @throws {TypeError} If KafkaJS's option `fromBeginning` asks for another start than the setting. */
export function checkFromBeginning(options: object, reset: OffsetReset): void {
  const { fromBeginning } = options as { fromBeginning?: unknown };
  const wanted = fromBeginning ? "earliest" : "latest";
  if (fromBeginning === undefined || wanted === reset) return;
  throw new TypeError(
    `subscribe: fromBeginning is not an option: set "auto.offset.reset" to "${wanted}"`,
  );
}
