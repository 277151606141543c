import { deepEqual, ok, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { encodeMessage } from "../../testing/fakes/fake_postgres.ts";
import { SimRandom } from "../../testing/sim/random.ts";
import { caseCount } from "../../testing/thoroughness.ts";
import {
  decodeCopyRow,
  decodeMessage,
  MalformedMessageError,
  type Message,
} from "./messages.ts";

const id = fc.integer({ min: 0, max: 2 ** 32 - 1 }), lsn = fc.maxSafeNat();
const text = fc.string({ unit: "binary", maxLength: 50 }),
  name = text.filter((each) => !each.includes("\0"));
const tuple = fc.array(fc.oneof(text, fc.constantFrom(null, undefined)), {
  maxLength: 5,
});
const kind = <const T>(value: T) => fc.constant(value);
const columns = fc.array(
  fc.record({ name, typeId: id, modifier: fc.integer() }),
  { maxLength: 4 },
);
const messages: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ kind: kind("keepalive"), lsn, wantsReply: fc.boolean() }),
  fc.record({ kind: kind("begin"), commitLsn: lsn, timeUs: lsn, xid: id }),
  fc.record({ kind: kind("commit"), endLsn: lsn }),
  fc.record({ kind: kind("origin"), lsn, name }),
  fc.record({ kind: kind("truncate"), relationIds: fc.array(id) }),
  fc.record({
    kind: kind("relation"),
    id,
    schema: name,
    name,
    columns,
    key: fc.constantFrom(null, []),
  }),
  fc.record({
    kind: kind("insert"),
    lsn,
    relationId: id,
    before: kind(null),
    after: tuple,
  }),
  fc.record({
    kind: kind("update"),
    lsn,
    relationId: id,
    before: fc.option(tuple),
    after: tuple,
  }),
  fc.record({
    kind: kind("delete"),
    lsn,
    relationId: id,
    before: tuple,
    after: kind(null),
  }),
);

Deno.test("each message decodes to what was sent, and a truncated one is rejected", () =>
  fc.assert(
    fc.property(messages, fc.nat(), (message, length) => {
      const bytes = encodeMessage(message);
      deepEqual(decodeMessage(bytes), structuredClone(message));
      throws(
        () => decodeMessage(bytes.subarray(0, length % bytes.length)),
        MalformedMessageError,
      );
    }),
    { numRuns: caseCount(1000, 50_000) },
  ));

Deno.test("a corrupt message is decoded or rejected, and never causes another error", () =>
  fc.assert(
    fc.property(messages, fc.nat(), (message, seed) => {
      const original = encodeMessage(message),
        random = new SimRandom(seed),
        next = (): number => random.below(2 ** 30);
      for (let round = 0; round < 20; round++) {
        const bytes = original.slice();
        for (let count = next() % 3; count >= 0; count--) {
          bytes[next() % bytes.length] =
            [0, 255, 127, 128, 65 + next() % 58, next()][next() % 6];
        }
        try {
          ok(JSON.stringify(decodeMessage(bytes)).length < 100 * bytes.length);
        } catch (error) {
          ok(error instanceof MalformedMessageError, error as Error);
        }
      }
    }),
    { numRuns: caseCount(1000, 50_000) },
  ));

Deno.test("a row of COPY has nulls, empty texts and escapes", () => {
  deepEqual(decodeCopyRow(encodeUtf8("\n")), [""]);
  deepEqual(decodeCopyRow(encodeUtf8("1\t\t\n")), ["1", "", ""]);
  deepEqual(decodeCopyRow(encodeUtf8("\\N\t\\\\N\ta\\tb\\né\n")), [
    null,
    "\\N",
    "a\tb\né",
  ]);
});
