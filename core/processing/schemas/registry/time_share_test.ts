// One principal's expensive requests do not starve the others.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import type { Clock } from "../../../platform/host/host.ts";
import { type LogRecord, LogRegistry } from "./log_registry.ts";
import { TimeShares } from "./time_share.ts";
import { auditChange } from "./audit_change.ts";

/** Time passes by `work`, by `tickMs` at each reading, and at once for a timer. */
function scene({ tickMs = 0, capacityBytes = Infinity } = {}) {
  let nowMs = 0;
  const work = (durationMs: number) => nowMs += durationMs;
  const clock: Clock = {
    monotonicMs: () => work(tickMs),
    wallMs: () => 0,
    after(delayMs, run) {
      const dueMs = nowMs + delayMs;
      setImmediate(() => {
        nowMs = Math.max(nowMs, dueMs);
        run();
      });
      return () => {};
    },
    afterOthers: (run) => void setImmediate(run),
  };
  const records: LogRecord[] = [];
  const registry = new LogRegistry(
    {
      topicId: () => Promise.resolve("id"),
      clusterId: () => Promise.resolve(null),
      async *read([from]) {
        yield records.slice(from);
      },
      append: (key, value) =>
        Promise.resolve(
          void records.push({
            partition: 0,
            offset: records.length,
            key,
            value,
          }),
        ),
    },
    clock,
    "FULL_TRANSITIVE",
    undefined,
    capacityBytes,
  );
  return { registry, work, shares: new TimeShares(clock, () => {}) };
}

const record = (type: string, doc = "") => ({
  schema: JSON.stringify({
    type: "record",
    name: "R",
    doc,
    fields: [{ name: "f", type }],
  }),
});

Deno.test("a principal waits after a long step, and the others are served meanwhile", async () => {
  const { registry, shares, work } = scene();
  const request = (principal: string, durationMs: number) =>
    shares.use(
      principal,
      (share) => registry.withState(() => work(durationMs), share),
    );
  const flood = Promise.all([1000, 1000, 0].map((each) => request("a", each)));
  for (const endMs of [1001, 1002, 1003]) equal(await request("b", 1), endMs);
  deepEqual(await flood, [1000, 3000, 4000]);
});

Deno.test("other requests run between the versions of a slow registration", async () => {
  const { registry } = scene({ tickMs: 100 });
  for (const doc of "abc") await registry.register("s", record("int", doc));
  const slow = registry.register("s", record("int"));
  deepEqual(await registry.ids("s"), [1, 2, 3]);
  equal(await slow, 4);
});

Deno.test("registrations that overlap are checked against each other, and share ids", async () => {
  const { registry } = scene({ tickMs: 100 });
  await registry.register("other", record("long"));
  const [first, second, again, twin] = await Promise.all(
    [["s", "int"], ["s", "string"], ["s", "int"], ["t", "int"]].map((
      [subject, type],
    ) => registry.register(subject, record(type)).catch(({ code }) => code)),
  );
  deepEqual([first, second, again, twin], [2, 40901, 2, 2]);
  deepEqual(await registry.ids("s"), [2]);
});

Deno.test("a full registry serves its schemas, and accepts new ones after a deletion", async () => {
  const { registry } = scene({ capacityBytes: 5000 });
  const large = record("int", "x".repeat(5000));
  await registry.register("s", large);
  await rejects(registry.register("t", record("int")), /registry is full/);
  equal(await registry.register("s", large), 1);
  await registry.withState((state) =>
    registry.delete(state.versions("s"), true)
  );
  ok(await registry.register("t", record("int")));
});

Deno.test("a request is not audited for what another one changed during its pause", async () => {
  const { registry } = scene({ tickMs: 100 });
  const audited: string[] = [];
  const request = { action: "schema.register", subject: "s" } as const;
  await Promise.all(
    ["a", "b"].map((name) =>
      registry.withState((state) =>
        auditChange(
          () => audited.push(name),
          registry,
          state,
          request,
          () => registry.add("s", record("int"), {}),
        )
      )
    ),
  );
  deepEqual(audited, ["a"]);
});

Deno.test("a principal that has registered much leaves a reserve for the others", async () => {
  const { registry, shares } = scene({ capacityBytes: 100_000 });
  const register = (principal: string, doc: string) =>
    shares.use(
      principal,
      (share) =>
        registry.withState(
          () => registry.add(principal, record("int", doc), {}),
          share,
        ),
    );
  await register("a", "x".repeat(80_000));
  await rejects(register("a", "more"), /reserved for principals other than a/);
  equal((await register("b", "")).id, 2);
});
