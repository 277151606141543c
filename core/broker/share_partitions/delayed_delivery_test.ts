import { deepEqual, equal } from "node:assert/strict";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { encodeBatch } from "../../platform/record/record_batch.ts";
import { AcknowledgeType } from "../../coordinators/share/acknowledgements.ts";
import { ack, withShareWorld } from "../../testing/fixtures/share_fixture.ts";

const { ACCEPT, RELEASE } = AcknowledgeType;
const BACKOFF = {
  "share.redelivery.backoff.ms": 1000,
  "share.redelivery.backoff.max.ms": 5000,
};
const BY_HEADER = { "share.delivery.time.header": "deliver-at" };
const PATIENT = { maxWaitMs: 200_000 };

/** A batch with one record for each header value; `null` for no header. */
function timed(times: readonly (string | number | null)[]): Uint8Array {
  return encodeBatch({
    records: times.map((time) => ({
      timestampMs: 1,
      key: null,
      value: encodeUtf8("v"),
      headers: time === null
        ? []
        : [{ key: "deliver-at", value: encodeUtf8(`${time}`) }],
    })),
  });
}

Deno.test("the backoff doubles up to its limit", () =>
  withShareWorld(async (world) => {
    await world.produce(1);
    const member = await world.member();
    await member.next();
    const waits: number[] = [];
    for (let count = 2; count <= 5; count++) {
      const startMs = world.host.clock.monotonicMs();
      equal(await member.next([ack(0, 0, RELEASE)], PATIENT), `0@${count}`);
      waits.push(Math.floor((world.host.clock.monotonicMs() - startMs) / 1000));
    }
    deepEqual(waits, [1, 2, 4, 5]);
  }, { group: BACKOFF }));

Deno.test("a lost connection and a restart wait for the backoff, a clean close does not", () =>
  withShareWorld(async (world) => {
    await world.produce(1);
    const [first, second] = [await world.member(), await world.member()];
    await first.next();
    await first.acknowledge([], { shareSessionEpoch: -1 });
    equal(await second.next(), "0@2");
    second.client.io.close();
    equal(await (await world.member()).next([], { maxWaitMs: 1000 }), "");
    await world.restart();
    const last = await world.member();
    deepEqual([
      await last.next([], { maxWaitMs: 1500 }),
      await last.next([], PATIENT),
    ], ["", "0@3"]);
  }, { group: BACKOFF }));

Deno.test("a record in backoff does not stop the records after it", () =>
  withShareWorld(async (world) => {
    for (let i = 0; i < 4; i++) await world.produce(100);
    const member = await world.member();
    equal(await member.next(), "0-99@1");
    equal(
      await member.next([ack(0, 0, RELEASE), ack(1, 99, ACCEPT)]),
      "100-199@1",
    );
    equal(await member.next([ack(100, 199, ACCEPT)]), "200-299@1");
    equal(await member.next(), "", "the limit of locks still holds");
  }, { group: { ...BACKOFF, "share.partition.max.record.locks": 100 } }));

Deno.test("a record is delivered no earlier than its header specifies, also after a restart", () =>
  withShareWorld(async (world) => {
    const nowMs = world.host.clock.wallMs();
    const [soonMs, laterMs] = [nowMs + 5000, nowMs + 150_000];
    await world.produce(
      timed([
        new Date(laterMs).toISOString(),
        null,
        soonMs,
        "tomorrow",
        nowMs - 1,
      ]),
    );
    const member = await world.member();
    equal(await member.next(), "1@1 3-4@1");
    equal(
      world.broker.lines.filter((line) =>
        line.includes('Header "deliver-at" at offset 3')
      ).length,
      1,
    );
    equal(
      await member.next([ack(1, 1, ACCEPT), ack(3, 4, ACCEPT)], PATIENT),
      "2@1",
    );
    equal(Math.floor((world.host.clock.wallMs() - soonMs) / 1000), 0);
    await member.acknowledge([ack(2, 2, ACCEPT)]);
    await world.restart();
    equal(await (await world.member()).next([], PATIENT), "0@1");
    equal(Math.floor((world.host.clock.wallMs() - laterMs) / 1000), 0);
  }, { group: BY_HEADER }));

Deno.test("a partition holds 10,000 delayed records before it waits", () =>
  withShareWorld(async (world) => {
    const dueMs = world.host.clock.wallMs() + 20_000;
    await world.produce(timed([...Array(9999).fill(dueMs), null, dueMs, null]));
    const member = await world.member();
    equal(await member.next(), "9999@1");
    equal(await member.next([ack(9999, 9999, ACCEPT)]), "");
    equal(
      await member.next([], { ...PATIENT, shareAcquireMode: 1 }),
      "0-499@1",
    );
  }, { group: BY_HEADER }));
