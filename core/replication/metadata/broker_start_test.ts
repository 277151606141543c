import { equal } from "node:assert/strict";
import type { ZnodeClient } from "../../platform/coordination/znode_client.ts";
import { prepareStart } from "./broker_start.ts";

const EPOCH = 7;

/** A broker with an intact disk registers after a process that started at 1000 got `EPOCH`. */
async function staysIntact(lastStartedMs?: number): Promise<boolean> {
  const stat = { mzxid: BigInt(EPOCH) };
  let data: Uint8Array = new Uint8Array();
  const znodes = {
    exists: () => Promise.resolve(stat),
    get: () => Promise.resolve({ data, stat }),
  } as unknown as ZnodeClient;
  const report = { kind: "intact", lastEpoch: EPOCH, lastStartedMs } as const;
  const first = await prepareStart(znodes, 1, report, 1000);
  if (first.write.kind === "set") data = first.write.data!;
  const { epochs } = await prepareStart(znodes, 1, report, 3000);
  return epochs.intactSince === first.epochs.intactSince;
}

Deno.test("a broker stays intact if it had the latest epoch, also after an upgrade", async () => {
  equal(await staysIntact(1000), true);
  equal(await staysIntact(undefined), true);
});

Deno.test("a broker is not intact if another history gave its epoch to another process", async () => {
  equal(await staysIntact(2000), false);
});
