import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { KafkaError } from "../../platform/wire/kafka/errors.ts";
import { decidePause } from "./produce_outcome.ts";

const REJECTED = {
  error: new KafkaError("NOT_LEADER_OR_FOLLOWER"),
  attemptCount: 1,
  hasEarlier: false,
  namesLeader: false,
};

Deno.test("a leader that does not know of its leadership yet is retried soon, then less often", () => {
  strictEqual(decidePause(REJECTED, 100), 100);
  deepStrictEqual(
    [1, 2, 3, 5].map((attemptCount) =>
      decidePause({ ...REJECTED, attemptCount, namesLeader: true }, 100)
    ),
    [8, 16, 32, 100],
  );
});

Deno.test("a batch that has overtaken another waits only for that one", () => {
  const error = new KafkaError("OUT_OF_ORDER_SEQUENCE_NUMBER");
  strictEqual(decidePause({ ...REJECTED, error, hasEarlier: true }, 100), 0);
  strictEqual(decidePause({ ...REJECTED, error }, 100), 100);
  strictEqual(decidePause({ ...REJECTED, hasEarlier: true }, 100), 100);
});
