// SASL listeners: which clients authenticate, and what is denied before that.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import {
  concatBytes,
  encodeBase64Url,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { pbkdf2 } from "../../platform/base/hash.ts";
import { Secret } from "../../platform/config/secret.ts";
import { sleep } from "../../platform/host/host.ts";
import type { SaslClient } from "../../platform/security/sasl/mechanism.ts";
import { BearerClient } from "../../platform/security/sasl/oauthbearer.ts";
import { plainClient } from "../../platform/security/sasl/plain.ts";
import { ScramClient } from "../../platform/security/sasl/scram_client.ts";
import { scramMechanism } from "../../platform/security/sasl/scram_credential.ts";
import {
  METADATA,
  TestBroker,
  TestClient,
} from "../../testing/fixtures/broker_fixture.ts";
import { type SimHost, simHost } from "../../testing/sim/host.ts";
import { encodeRequestFrame } from "../../platform/wire/kafka/frames.ts";
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from "../../platform/wire/kafka/messages/alter_user_scram_credentials.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../platform/wire/kafka/messages/api_versions.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from "../../platform/wire/kafka/messages/sasl_authenticate.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from "../../platform/wire/kafka/messages/sasl_handshake.ts";

const VERSIONS = [apiVersionsRequest, apiVersionsResponse] as const;
const HANDSHAKE = [saslHandshakeRequest, saslHandshakeResponse] as const;
const AUTHENTICATE = [
  saslAuthenticateRequest,
  saslAuthenticateResponse,
] as const;
const ALTER_USERS = [
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
] as const;
const ALL_TOPICS = { topics: null };

const KEYS = {
  "listeners": "PLAINTEXT://127.0.0.1:9092,CLIENTS://127.0.0.1:9093",
  "listener.security.protocol.map":
    "PLAINTEXT:PLAINTEXT,CLIENTS:SASL_PLAINTEXT",
  "inter.broker.listener.name": "PLAINTEXT",
  "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
  "listener.name.clients.plain.sasl.jaas.config":
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="geheim" user_bob="x";',
};

async function withBroker(
  use: (broker: TestBroker, sim: SimHost) => Promise<void>,
  keys: { readonly [key: string]: string } = {},
): Promise<void> {
  const sim = simHost(7);
  await sim.run(async () => {
    const broker = await TestBroker.start(sim.host, { ...KEYS, ...keys });
    await use(broker, sim);
    await broker.stop();
  });
}

function scram(mechanism: string, user: string, password: string) {
  return new ScramClient({
    mechanism: scramMechanism(mechanism)!,
    user,
    password: new Secret(password),
    isToken: false,
    randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  });
}

/** Authenticates as a client of Kafka 1.0 or later does; returns the last response. */
async function logIn(client: TestClient, sasl: SaslClient) {
  const { errorCode } = await client.call(HANDSHAKE, 1, {
    mechanism: sasl.mechanism,
  });
  equal(errorCode, 0);
  let token: Uint8Array | null = sasl.first();
  for (;;) {
    const response = await client.call(AUTHENTICATE, 2, { authBytes: token });
    if (response.errorCode !== 0) return response;
    token = sasl.next(response.authBytes);
    if (token === null) return response;
  }
}

async function addUser(broker: TestBroker, name: string, password: string) {
  const admin = await broker.connect(0);
  const salt = encodeUtf8("salt of a user");
  const { results } = await admin.call(ALTER_USERS, 0, {
    deletions: [],
    upsertions: (["SHA-256", "SHA-512"] as const).map((hash, index) => ({
      name,
      mechanism: index + 1,
      iterations: 4096,
      salt,
      saltedPassword: pbkdf2(hash, encodeUtf8(password), salt, 4096),
    })),
  });
  equal(results[0].errorCode, 0);
  admin.io.close();
}

Deno.test("clients authenticate with PLAIN and SCRAM, and are then served", () =>
  withBroker(async (broker) => {
    await addUser(broker, "Zoë, =", "päss=,");
    const ways = [
      plainClient("alice", new Secret("geheim")),
      scram("SCRAM-SHA-256", "Zoë, =", "päss=,"),
      scram("SCRAM-SHA-512", "Zoë, =", "päss=,"),
    ];
    for (const sasl of ways) {
      const client = await broker.connect(1);
      await client.call(VERSIONS, 3, {
        clientSoftwareName: "test",
        clientSoftwareVersion: "1",
      });
      const response = await logIn(client, sasl);
      deepEqual([response.errorCode, response.sessionLifetimeMs], [0, 0]);
      const { brokers } = await client.call(METADATA, 9, ALL_TOPICS);
      equal(brokers[0].port, 9093);
      // A session that never expires cannot re-authenticate.
      equal(
        (await client.call(HANDSHAKE, 1, { mechanism: "PLAIN" })).errorCode,
        34,
      );
      equal(
        (await client.call(AUTHENTICATE, 2, { authBytes: new Uint8Array(1) }))
          .errorCode,
        34,
      );
      client.io.close();
    }
  }));

Deno.test("a new password applies at once, and a deleted user is rejected", () =>
  withBroker(async (broker) => {
    const tryPassword = async (password: string) => {
      const client = await broker.connect(1);
      const { errorCode } = await logIn(
        client,
        scram("SCRAM-SHA-512", "eve", password),
      );
      client.io.close();
      return errorCode;
    };
    equal(await tryPassword("one"), 58);
    await addUser(broker, "eve", "one");
    equal(await tryPassword("one"), 0);
    await addUser(broker, "eve", "two");
    deepEqual([await tryPassword("one"), await tryPassword("two")], [58, 0]);
    const admin = await broker.connect(0);
    await admin.call(ALTER_USERS, 0, {
      deletions: [{ name: "eve", mechanism: 1 }, { name: "eve", mechanism: 2 }],
      upsertions: [],
    });
    equal(await tryPassword("two"), 58);
  }));

Deno.test("a rejected client is delayed, learns nothing about the user, and is disconnected", () =>
  withBroker(async (broker, { host }) => {
    await addUser(broker, "carol", "right");
    const reported = new Set<string | null>();
    for (
      const sasl of [
        plainClient("alice", new Secret("wrong-word")),
        plainClient("nobody", new Secret("wrong-word")),
        scram("SCRAM-SHA-512", "carol", "wrong-word"),
        scram("SCRAM-SHA-512", "nobody", "wrong-word"),
      ]
    ) {
      const client = await broker.connect(1);
      const startMs = host.clock.monotonicMs();
      const response = await logIn(client, sasl);
      ok(host.clock.monotonicMs() - startMs >= 100);
      equal(response.errorCode, 58);
      reported.add(response.errorMessage);
      ok(await client.isClosed());
    }
    equal(reported.size, 2, "One text for each mechanism");
    const lines = broker.lines.join("\n");
    match(lines, /authentication failed: wrong password of "alice"/);
    match(lines, /authentication failed: no user "nobody"/);
    ok(!lines.includes("wrong-word"));
  }));

Deno.test("before authentication, a client can do nothing else", () =>
  withBroker(async (broker) => {
    const early = await broker.connect(1);
    await rejects(early.call(METADATA, 9, ALL_TOPICS), /closed/);
    match(
      broker.lines.join("\n"),
      /Metadata was requested before authentication/,
    );

    const old = await broker.connect(1);
    await old.io.write(Uint8Array.of(0, 0, 0, 4, 0x60, 0x82, 1, 2));
    ok(await old.isClosed());
    match(broker.lines.join("\n"), /GSSAPI \(Kerberos\).*not enabled.*: use /);

    const kerberos = await broker.connect(1);
    const rejection = await kerberos.call(HANDSHAKE, 1, {
      mechanism: "GSSAPI",
    });
    deepEqual(rejection, {
      errorCode: 33,
      mechanisms: ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"],
    });
    ok(await kerberos.isClosed());

    const midst = await broker.connect(1);
    await midst.call(HANDSHAKE, 1, { mechanism: "PLAIN" });
    const response = await midst.call(METADATA, 9, { topics: [{ name: "t" }] });
    deepEqual([response.brokers, response.topics[0].errorCode], [[], 34]);
    ok(await midst.isClosed());

    const twice = await broker.connect(1);
    const software = { clientSoftwareName: "t", clientSoftwareVersion: "1" };
    // A client may guess the wrong version, and then retries.
    equal((await twice.call(VERSIONS, 0, {})).errorCode, 0);
    await rejects(twice.call(VERSIONS, 3, software), /closed/);
  }));

Deno.test("version 0 of the handshake accepts tokens without Kafka's header", () =>
  withBroker(async (broker) => {
    const logInBare = async (password: string) => {
      const client = await broker.connect(1);
      await client.call(HANDSHAKE, 0, { mechanism: "PLAIN" });
      const token = plainClient("alice", new Secret(password)).first();
      const size = Uint8Array.of(0, 0, 0, token.length);
      await client.io.write(concatBytes([size, token]));
      return client;
    };
    const client = await logInBare("geheim");
    const size = new Uint8Array(4).fill(255);
    for (let count = 0; count < 4;) {
      count += (await client.io.read(size.subarray(count)))!;
    }
    deepEqual([...size], [0, 0, 0, 0]);
    equal((await client.call(METADATA, 9, ALL_TOPICS)).brokers.length, 1);
    ok(await (await logInBare("wrong")).isClosed());
  }));

Deno.test("a listener without SASL responds that no authentication is expected", () =>
  withBroker(async (broker) => {
    const client = await broker.connect(0);
    equal(
      (await client.call(HANDSHAKE, 1, { mechanism: "PLAIN" })).errorCode,
      34,
    );
    equal(
      (await client.call(AUTHENTICATE, 0, { authBytes: new Uint8Array(1) }))
        .errorCode,
      34,
    );
    equal((await client.call(METADATA, 9, ALL_TOPICS)).brokers.length, 1);
  }));

Deno.test("an expiring session re-authenticates as the same user, or the connection closes", () =>
  withBroker(async (broker, { host }) => {
    const alice = plainClient("alice", new Secret("geheim"));
    const bob = plainClient("bob", new Secret("x"));
    const client = await broker.connect(1);
    equal((await logIn(client, alice)).sessionLifetimeMs, 5000);
    await sleep(host.clock, 3000);
    equal((await logIn(client, alice)).sessionLifetimeMs, 5000);
    // Twice in a second is too often.
    equal(
      (await client.call(HANDSHAKE, 1, { mechanism: "PLAIN" })).errorCode,
      34,
    );
    await sleep(host.clock, 4000);
    await client.call(METADATA, 9, ALL_TOPICS);
    await sleep(host.clock, 2000);
    // Late, but not too late to re-authenticate.
    equal((await logIn(client, alice)).errorCode, 0);
    await sleep(host.clock, 5001);
    await rejects(client.call(METADATA, 9, ALL_TOPICS), /closed/);
    match(
      broker.lines.join("\n"),
      /the SASL session of User:alice has expired/,
    );

    const changing = await broker.connect(1);
    await logIn(changing, alice);
    equal((await logIn(changing, bob)).errorCode, 58);
    const other = await broker.connect(1);
    await logIn(other, alice);
    await rejects(
      other.call(HANDSHAKE, 1, { mechanism: "SCRAM-SHA-256" }),
      /closed/,
    );
  }, { "connections.max.reauth.ms": "5000" }));

Deno.test("frames before authentication must be small and arrive soon", () =>
  withBroker(async (broker, { host }) => {
    const large = encodeRequestFrame(saslHandshakeRequest, {
      version: 1,
      correlationId: 1,
      clientId: "x".repeat(30_000),
      body: { mechanism: "PLAIN" },
    });
    const client = await broker.connect(1);
    await client.io.write(large).catch(() => {});
    ok(await client.isClosed());
    match(
      broker.lines.join("\n"),
      /exceeds sasl\.server\.max\.receive\.size=20000/,
    );
    const slow = await broker.connect(1);
    await slow.call(HANDSHAKE, 1, { mechanism: "PLAIN" });
    await slow.io.write(Uint8Array.of(0, 0, 1));
    await sleep(host.clock, 12_000);
    ok(await slow.isClosed());
    // The limits do not apply after authentication.
    const known = await broker.connect(1);
    await logIn(known, plainClient("alice", new Secret("geheim")));
    const topics = Array.from(
      { length: 3000 },
      (_, i) => ({ name: `t${i}000` }),
    );
    const body = { topics, allowAutoTopicCreation: false };
    equal((await known.call(METADATA, 9, body)).topics.length, 3000);
  }, { "sasl.server.max.receive.size": "20000" }));

/** A signature is verified off the event loop, so virtual time must not jump ahead meanwhile. */
function inSmallSteps<T>(sim: SimHost, work: Promise<T>): Promise<T> {
  let cancel: () => void;
  const step = (): void => void (cancel = sim.loop.schedule(0.002, step));
  step();
  return work.finally(() => cancel());
}

Deno.test("a token authenticates its owner for as long as it is valid", async () => {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const keys = [{ ...publicKey.export({ format: "jwk" }), kid: "a" }];
  const sim = simHost(8);
  const tokenFor = (seconds: number, iss = "ours") => {
    const nowS = sim.host.clock.wallMs() / 1000;
    const claims = {
      sub: "zoe",
      aud: "kafka",
      iss,
      iat: nowS,
      exp: nowS + seconds,
    };
    const signed = [{ alg: "EdDSA", kid: "a" }, claims]
      .map((part) => encodeBase64Url(encodeUtf8(JSON.stringify(part))))
      .join(".");
    const signature = sign(null, encodeUtf8(signed), privateKey);
    return new Secret(
      `${signed}.${encodeBase64Url(new Uint8Array(signature))}`,
    );
  };
  await sim.run(async () => {
    const bytes = encodeUtf8(JSON.stringify({ keys }));
    const file = sim.host.disk.open("/jwks.json", "create");
    file.writeAt(bytes, 0);
    file.close();
    const broker = await TestBroker.start(sim.host, {
      ...KEYS,
      "sasl.enabled.mechanisms": "OAUTHBEARER",
      "sasl.oauthbearer.jwks.endpoint.url": "file:///jwks.json",
      "sasl.oauthbearer.expected.audience": "kafka",
      "sasl.oauthbearer.expected.issuer": "ours",
    });
    const client = await broker.connect(1);
    const response = await inSmallSteps(
      sim,
      logIn(client, new BearerClient(tokenFor(60))),
    );
    equal(response.errorCode, 0, response.errorMessage ?? "");
    ok(
      response.sessionLifetimeMs > 50_000 &&
        response.sessionLifetimeMs <= 60_000,
    );
    equal((await client.call(METADATA, 9, ALL_TOPICS)).brokers.length, 1);
    const late = await broker.connect(1);
    const rejection = await inSmallSteps(
      sim,
      logIn(late, new BearerClient(tokenFor(-60))),
    );
    equal(rejection.errorCode, 58);
    equal(rejection.errorMessage, '{"status":"invalid_token"}');
    match(broker.lines.join(), /token of "zoe" has expired/);
    const foreign = new BearerClient(tokenFor(60, "another tenant"));
    equal((await logIn(await broker.connect(1), foreign)).errorCode, 58);
    await broker.stop();
  });
});

const UNSECURED = {
  "sasl.enabled.mechanisms": "OAUTHBEARER",
  "listener.name.clients.oauthbearer.sasl.jaas.config":
    'org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredLoginStringClaim_sub="a";',
};

Deno.test("unsecured tokens cause a warning, and with security.strict stop the start", async () => {
  const warning =
    /CLIENTS accepts unsecured .* any client can claim any user name/;
  const strict = { ...UNSECURED, "security.strict": "true" };
  await withBroker(
    (broker) => Promise.resolve(match(broker.lines.join(), warning)),
    strict,
  );
  await rejects(
    withBroker(() => Promise.resolve(), {
      ...strict,
      "listeners": "PLAINTEXT://127.0.0.1:9092,CLIENTS://:9093",
    }),
    /security.strict: listener CLIENTS accepts unsecured/,
  );
});

Deno.test("a listener with unusable SASL settings stops the start, and the error names the setting", async () => {
  const cases: [{ readonly [key: string]: string }, RegExp][] = [
    [
      { "sasl.enabled.mechanisms": "GSSAPI" },
      /CLIENTS enables GSSAPI.*listener\.name\.clients\.sasl\.enabled\.mechanisms=SCRAM/,
    ],
    [
      { "sasl.enabled.mechanisms": "OAUTHBEARER" },
      /location of the token signing keys/,
    ],
    [
      {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": "file:///jwks.json",
      },
      /any token signed with the same keys would be accepted/,
    ],
    [
      {
        "sasl.enabled.mechanisms": "OAUTHBEARER",
        "sasl.oauthbearer.jwks.endpoint.url": "file:///jwks.json",
        "sasl.oauthbearer.expected.audience": "kafka",
      },
      /expected.issuer: expected the iss claim/,
    ],
    [
      { "sasl.enabled.mechanisms": "PLAINN" },
      /"PLAINN", which is not supported/,
    ],
    [
      { "listener.name.clients.plain.sasl.jaas.config": "a.B required;" },
      /listener\.name\.clients\.plain\.sasl\.jaas\.config: expected \S+PlainLoginModule/,
    ],
    [
      {
        "listener.name.clients.plain.sasl.jaas.config":
          "org.apache.kafka.common.security.plain.PlainLoginModule required;",
      },
      /expected the users of PLAIN/,
    ],
  ];
  for (const [keys, reason] of cases) {
    await rejects(withBroker(() => Promise.resolve(), keys), reason);
  }
});

Deno.test("a rejected token is audited once, whether or not the client acknowledges the error", () =>
  withBroker(async (broker) => {
    const actions: string[] = [];
    broker.broker.log.onAudit = ({ action }) => actions.push(action);
    const sasl = new BearerClient(new Secret("invalid"));
    const client = await broker.connect(1);
    await client.call(HANDSHAKE, 1, { mechanism: sasl.mechanism });
    await client.call(AUTHENTICATE, 2, { authBytes: sasl.first() });
    deepEqual(actions, ["authenticate"]);
    match(broker.lines.join(), /Rejected .*: authentication failed/);
    equal((await logIn(await broker.connect(1), sasl)).errorCode, 58);
    deepEqual(actions, ["authenticate", "authenticate"]);
  }, UNSECURED));

Deno.test("Kerberos settings that no listener uses need neither the library nor a keytab", () =>
  withBroker(async (broker) => {
    const response = await logIn(
      await broker.connect(1),
      plainClient("bob", new Secret("x")),
    );
    equal(response.errorCode, 0);
  }, {
    "sasl.enabled.mechanisms": "GSSAPI,PLAIN",
    "listener.name.clients.sasl.enabled.mechanisms": "PLAIN",
    "listener.name.clients.gssapi.sasl.jaas.config":
      "com.sun.security.auth.module.Krb5LoginModule required;",
    "sasl.kerberos.principal.to.local.rules": "malformed",
  }));
