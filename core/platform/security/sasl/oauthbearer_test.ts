import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import {
  decodeBase64Url,
  decodeUtf8,
  encodeBase64Url,
  encodeUtf8,
} from "../../base/bytes.ts";
import { Secret } from "../../config/secret.ts";
import { Jwks, parseJwks } from "./jwks.ts";
import type { Jwk, JwtRules } from "./jwt.ts";
import { SaslError } from "./mechanism.ts";
import { BearerClient, BearerServer, signedValidator } from "./oauthbearer.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { sleep } from "../../host/host.ts";

const NOW_S = 1_800_000_000;
const CLAIMS = { sub: "alice", iat: NOW_S - 10, exp: NOW_S + 60, aud: "kafka" };
const RULES: JwtRules = {
  nameClaim: "sub",
  audiences: ["kafka"],
  issuer: null,
  skewMs: 30_000,
};

const rsa = generateKeyPairSync("rsa", { modulusLength: 2048 });
const ec = generateKeyPairSync("ec", { namedCurve: "P-256" });
const ec384 = generateKeyPairSync("ec", { namedCurve: "P-384" });
const ec521 = generateKeyPairSync("ec", { namedCurve: "P-521" });
const weak = generateKeyPairSync("rsa", { modulusLength: 1024 });
const ed = generateKeyPairSync("ed25519");
const other = generateKeyPairSync("ec", { namedCurve: "P-256" });

const jwkOf = (key: KeyObject, kid: string): Jwk => ({
  ...key.export({ format: "jwk" }),
  kid,
});
const modulus = jwkOf(rsa.publicKey, "").n!;
const signedModulus = Uint8Array.of(0, ...decodeBase64Url(modulus));
const PUBLISHED = [
  jwkOf(rsa.publicKey, "rsa"),
  jwkOf(ec.publicKey, "ec"),
  jwkOf(ec384.publicKey, "ec384"),
  jwkOf(ec521.publicKey, "ec521"),
  jwkOf(weak.publicKey, "weak"),
  { ...jwkOf(rsa.publicKey, "only-ps"), alg: "PS256" },
  jwkOf(ed.publicKey, "ed"),
  // Java's BigInteger adds a zero byte to a modulus, and some issuers publish that.
  { ...jwkOf(rsa.publicKey, "signed"), n: encodeBase64Url(signedModulus) },
  { ...jwkOf(rsa.publicKey, "vault"), key_ops: ["sign", "verify", "wrapKey"] },
  jwkOf(rsa.privateKey, "private"),
];
const KEYS = parseJwks(encodeUtf8(JSON.stringify({ keys: PUBLISHED })));

function tokenOf(
  header: { readonly alg: string; readonly kid?: string },
  claims: object,
  key: KeyObject,
): string {
  const encode = (value: object) =>
    encodeBase64Url(encodeUtf8(JSON.stringify(value)));
  const signed = `${encode(header)}.${encode(claims)}`;
  const bytes = encodeUtf8(signed);
  const bits = Number(header.alg.slice(2));
  const signature = header.alg === "EdDSA"
    ? sign(null, bytes, key)
    : header.alg.startsWith("ES")
    ? sign(`sha${bits}`, bytes, { key, dsaEncoding: "ieee-p1363" })
    : header.alg.startsWith("PS")
    ? sign(`sha${bits}`, bytes, { key, padding: 6, saltLength: bits / 8 })
    : sign(`sha${bits}`, bytes, key);
  return `${signed}.${encodeBase64Url(new Uint8Array(signature))}`;
}

function serverOf(rules: Partial<JwtRules> = {}) {
  return new BearerServer(signedValidator({
    keys: {
      keysOf: (keyId) =>
        Promise.resolve(KEYS.filter(({ kid }) => kid === keyId)),
    },
    rules: { ...RULES, ...rules },
    wallMs: () => NOW_S * 1000,
  }));
}

async function rejectionOf(token: string, rules: Partial<JwtRules> = {}) {
  const server = serverOf(rules);
  const client = new BearerClient(new Secret(token));
  const { token: reported, login } = await server.respond(client.first());
  equal(login, null, "It must not get in");
  equal(decodeUtf8(reported), '{"status":"invalid_token"}');
  let reason = "";
  await rejects(server.respond(client.next(reported)!), (error) => {
    reason = (error as SaslError).message;
    return !reason.includes(token);
  });
  return reason;
}

Deno.test("a token signed with each kind of key authenticates a client", async () => {
  const ways: [string, string, KeyObject][] = [
    ["RS256", "rsa", rsa.privateKey],
    ["PS256", "rsa", rsa.privateKey],
    ["ES256", "ec", ec.privateKey],
    ["RS512", "rsa", rsa.privateKey],
    ["PS384", "rsa", rsa.privateKey],
    ["RS256", "signed", rsa.privateKey],
    ["RS256", "vault", rsa.privateKey],
    ["RS256", "private", rsa.privateKey],
    ["ES384", "ec384", ec384.privateKey],
    ["ES512", "ec521", ec521.privateKey],
    ["EdDSA", "ed", ed.privateKey],
  ];
  for (const [alg, kid, key] of ways) {
    const client = new BearerClient(
      new Secret(tokenOf({ alg, kid }, CLAIMS, key)),
    );
    const reply = await serverOf().respond(client.first());
    deepEqual(reply.login, {
      user: "alice",
      endsMs: (NOW_S + 60) * 1000,
      isByToken: false,
    }, alg);
    equal(client.next(reply.token), null);
  }
});

Deno.test("a token that is not signed by the issuer's key is rejected", async () => {
  const es = { alg: "ES256", kid: "ec" };
  const good = tokenOf(es, CLAIMS, ec.privateKey);
  const [, claims, signature] = good.split(".");
  const none = encodeBase64Url(encodeUtf8('{"alg":"none","kid":"ec"}'));
  const hs = encodeBase64Url(encodeUtf8('{"alg":"HS256","kid":"ec"}'));
  const forged = [
    tokenOf(es, CLAIMS, other.privateKey),
    tokenOf({ alg: "ES256", kid: "unknown" }, CLAIMS, ec.privateKey),
    tokenOf({ alg: "RS256", kid: "ec" }, CLAIMS, rsa.privateKey),
    tokenOf({ alg: "RS256", kid: "weak" }, CLAIMS, weak.privateKey),
    tokenOf({ alg: "RS256", kid: "only-ps" }, CLAIMS, rsa.privateKey),
    tokenOf({ alg: "ES384", kid: "ec" }, CLAIMS, ec.privateKey),
    `${none}.${claims}.`,
    `${none}.${claims}.${signature}`,
    `${hs}.${claims}.${signature}`,
    good.slice(0, -6),
    "a.b.c",
    "abc",
  ];
  for (const token of forged) {
    match(
      await rejectionOf(token),
      /not signed by a key|not a JWT/,
      token,
    );
  }
});

Deno.test("a token must be valid now, be for this server, and have a principal name", async () => {
  const cases: [object, RegExp, Partial<JwtRules>?][] = [
    [{ exp: NOW_S - 31 }, /has expired/],
    [{ exp: undefined }, /no time exp/],
    [{ iat: undefined }, /no time iat/],
    [{ iat: NOW_S + 40 }, /is not valid yet/],
    [{ nbf: NOW_S + 40 }, /is not valid yet/],
    [{ sub: undefined }, /has no sub/],
    [{ sub: " " }, /has no sub/],
    [{ aud: "others" }, /another audience: expected \[.*\], got \["others"\]/],
    [{ aud: undefined }, /another audience/],
    [{}, /another audience/, { audiences: [] }],
    [{}, /unexpected issuer/, { issuer: "https://id" }],
    [{ iss: "https://other" }, /unexpected issuer/, { issuer: "https://id" }],
  ];
  for (const [changes, reason, rules] of cases) {
    const claims = { ...CLAIMS, ...changes };
    const token = tokenOf({ alg: "ES256", kid: "ec" }, claims, ec.privateKey);
    match(await rejectionOf(token, rules), reason);
  }
});

Deno.test("malformed messages and acting for another user are rejected", async () => {
  const token = tokenOf({ alg: "ES256", kid: "ec" }, CLAIMS, ec.privateKey);
  for (
    const text of [
      "",
      `n,,auth=Bearer ${token}`,
      "n,,\x01\x01",
      `n,,\x01auth=Basic ${token}\x01\x01`,
      `y,,\x01auth=Bearer ${token}\x01\x01`,
      `n,,\x01auth=Bearer ${token}\x01auth=Bearer ${token}\x01\x01`,
    ]
  ) await rejects(serverOf().respond(encodeUtf8(text)), SaslError);
  const as = (who: string) =>
    serverOf().respond(
      encodeUtf8(`n,a=${who},\x01auth=Bearer ${token}\x01\x01`),
    );
  equal((await as("bob")).login, null);
  equal((await as("alice")).login?.user, "alice");
});

Deno.test("keys are reloaded hourly, and at most every 10 s for an unknown key", async () => {
  let nowMs = 0, count = 0, isThere = true;
  const lines: string[] = [];
  const jwks = new Jwks({
    clock: { monotonicMs: () => nowMs, after: () => () => {} } as never,
    load: () => {
      count++;
      return isThere
        ? Promise.resolve(encodeUtf8(JSON.stringify({ keys: KEYS })))
        : Promise.reject(new Error("gone"));
    },
    refreshMs: 3_600_000,
    logger: (line) => lines.push(line),
  });
  const ask = async (keyId: string | null) => (await jwks.keysOf(keyId)).length;
  deepEqual([await ask("ec"), await ask("x"), await ask(null)], [1, 0, 0]);
  equal(count, 1);
  nowMs = 10_001;
  deepEqual([await ask("x"), await ask("x"), count], [0, 0, 2]);
  nowMs += 3_600_000;
  isThere = false;
  deepEqual([await ask("ec"), count], [1, 3]);
  match(lines.join(), /current token signing keys: gone/);
});

Deno.test("a withdrawn key is not used after the refresh period, and a slow issuer delays logins once", async () => {
  const sim = simHost(1);
  const { clock } = sim.host;
  let [keys, delayMs] = [KEYS, 100];
  const load = () =>
    sleep(clock, delayMs).then(() => encodeUtf8(JSON.stringify({ keys })));
  const jwks = new Jwks({ clock, load, refreshMs: 60_000, logger: () => {} });
  await sim.run(async () => {
    await jwks.keysOf("ec");
    await sleep(clock, 60_000);
    delayMs = 9000;
    const startMs = clock.monotonicMs();
    for (const _ of [1, 2]) equal((await jwks.keysOf("ec")).length, 1);
    equal(Math.round(clock.monotonicMs() - startMs), 2000);
    await sleep(clock, 300_000);
    [keys, delayMs] = [[], 100];
    deepEqual(await jwks.keysOf("ec"), []);
  });
});

Deno.test("a modulus may be padded base64", () => {
  const [key] = parseJwks(
    encodeUtf8('{"keys":[{"kty":"RSA","kid":"a=","n":"a+/b==","e":"AQAB"}]}'),
  );
  deepEqual(key, { kty: "RSA", kid: "a=", n: "a-_b", e: "AQAB" });
});
