import { equal, rejects } from "node:assert/strict";
import { Secret } from "../../config/secret.ts";
import type { ClientHost, Clock } from "../../host/host.ts";
import { TokenCache } from "./token_cache.ts";
import { decodeUtf8, encodeUtf8 } from "../../base/bytes.ts";
import { ownLogin } from "./own_login.ts";

Deno.test("a token is fetched once, and serves while the issuer is down", async () => {
  let [nowMs, count] = [0, 0];
  const clock = { wallMs: () => nowMs } as Clock;
  const cache = new TokenCache();
  const get = () =>
    cache.get(
      clock,
      () =>
        ++count === 1
          ? Promise.resolve({ value: new Secret("a"), lifetimeMs: 1000 })
          : Promise.reject(new Error("down")),
    );
  await Promise.all([get(), get()]);
  nowMs = 700;
  await get();
  equal(count, 1);
  nowMs = 900;
  equal((await get()).reveal(), "a");
  equal(count, 2);
  nowMs = 1000;
  await rejects(get(), /down/);
});

Deno.test("the extensions of a JAAS line follow the token", async () => {
  const options = new Map([["extension_logicalCluster", "lkc-1"]]);
  const host = {
    clock: { wallMs: () => 0 },
    readFile: () => encodeUtf8("abc"),
  } as unknown as ClientHost;
  const client = await ownLogin("OAUTHBEARER", options, "key", "file:///token")
    .begin(host);
  equal(
    decodeUtf8(client.first()),
    "n,,\x01auth=Bearer abc\x01logicalCluster=lkc-1\x01\x01",
  );
});
