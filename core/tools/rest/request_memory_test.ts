import { deepEqual, equal, throws } from "node:assert/strict";
import { KIB } from "../../platform/base/units.ts";
import type { Clock } from "../../platform/host/host.ts";
import { RequestMemory } from "./request_memory.ts";

function setUp() {
  const time = { nowMs: 0 }, disconnected: string[] = [];
  const clock = { monotonicMs: () => time.nowMs } as Clock;
  const memory = new RequestMemory(1000 * KIB, clock);
  const open = (user: string, sizeKib: number) => {
    const lease = memory.open(user, () => disconnected.push(user));
    lease.take((sizeKib - 8) * KIB);
    return lease;
  };
  return { time, disconnected, memory, open };
}

Deno.test("a user at half of the memory gets 429, and a full server 503", () => {
  const { memory, open } = setUp();
  const leases = [open("a", 250), open("a", 250)];
  throws(() => open("a", 9), { code: 429 });
  leases.push(open("b", 250), open("c", 250));
  throws(() => open("d", 9), { code: 503 });
  for (const lease of leases) memory.close(lease);
  deepEqual([memory.usedBytes, memory.leaseCount], [0, 0]);
});

Deno.test("slow clients lose their memory to other requests, longest wait first", () => {
  const { time, disconnected, memory, open } = setUp();
  const leases = ["a", "b", "c", "d"].map((user) => open(user, 250));
  for (const lease of leases.slice(1)) {
    void lease.waitForClient(new Promise(() => {}));
  }
  throws(() => open("e", 100), { code: 503 });
  time.nowMs = 2000;
  open("e", 100);
  deepEqual(disconnected, ["b"]);
  throws(() => leases[1].take(1), { code: 408 });
  memory.close(leases[1]);
  equal(memory.usedBytes, 850 * KIB);
  time.nowMs = 120_000;
  memory.disconnectStalled();
  deepEqual(disconnected, ["b", "c", "d"]);
});

Deno.test("a batch that is larger than a user's share fits into an idle server", () => {
  const { open } = setUp();
  const [first, second] = [open("a", 8), open("b", 8)];
  // The batch, its decompressed records, and their JSON.
  for (const sizeKib of [100, 700, 100]) first.takeToRead(sizeKib * KIB);
  throws(() => second.takeToRead(300 * KIB), { code: 503 });
});

Deno.test("a write that can never fit gets 413, not a status that asks for a retry", () => {
  const { open } = setUp();
  throws(() => open("a", 300).take(300 * KIB), { code: 413 });
});
