// The delivery failures of records that were sent without a callback.

import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import type { DeliveryCallback } from "./producer_record.ts";

export class UnreportedFailures {
  readonly #warn: (line: string) => void;
  #first: Error | null = null;
  #count = 0;

  /** @param warn Is called for the first failure, since the program may never flush. */
  constructor(warn: (line: string) => void) {
    this.#warn = warn;
  }

  /** The callback of records that have none. `ignoresSuccess` saves a result per record. */
  readonly callback: DeliveryCallback = Object.assign((error: Error | null) => {
    if (error === null || this.#count++ > 0) return;
    this.#first = error;
    this.#warn(`sendNoWait failed to deliver a record: ${error.message}`);
  }, { ignoresSuccess: true });

  /** @throws {KafkaError} If records have failed since the last call. */
  throwIfAny(): void {
    const [first, count] = [this.#first, this.#count];
    if (first === null) return;
    this.#first = null;
    this.#count = 0;
    throw new KafkaError(
      first instanceof KafkaError ? first.errorName : "NETWORK_EXCEPTION",
      `sendNoWait failed to deliver ${
        count === 1 ? "1 record" : `${count} records; the first`
      }: ${first.message}`,
      { cause: first },
    );
  }
}
