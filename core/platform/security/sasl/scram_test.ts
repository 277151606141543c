import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import {
  decodeBase64,
  decodeUtf8,
  encodeBase64,
  encodeUtf8,
} from "../../base/bytes.ts";
import { hash, hmac, pbkdf2 } from "../../base/hash.ts";
import { Secret } from "../../config/secret.ts";
import { SaslError } from "./mechanism.ts";
import { ScramClient } from "./scram_client.ts";
import {
  formatScramCredential,
  parseScramCredential,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from "./scram_credential.ts";
import { ScramServer } from "./scram_server.ts";

const [SHA256, SHA512] = SCRAM_MECHANISMS;

function kept(mechanism: ScramMechanism, password: string, iterations = 4096) {
  const salt = encodeUtf8("a salt");
  const saltedPassword = pbkdf2(
    mechanism.hash,
    encodeUtf8(password),
    salt,
    iterations,
  );
  return formatScramCredential(mechanism, { salt, saltedPassword, iterations });
}

function serverOf(
  mechanism: ScramMechanism,
  users: { readonly [name: string]: string },
) {
  return new ScramServer({
    mechanism,
    find: (name, isToken) => {
      const credential = parseScramCredential(users[name] ?? "");
      return Promise.resolve(
        credential === null
          ? null
          : { credential, user: isToken ? "owner" : name, endsMs: null },
      );
    },
    randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
    decoyKey: new Uint8Array(32),
  });
}

function clientOf(
  mechanism: ScramMechanism,
  user: string,
  password: string,
  isToken = false,
) {
  return new ScramClient({
    mechanism,
    user,
    password: new Secret(password),
    isToken,
    randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  });
}

Deno.test("a SCRAM client sends the example messages of RFC 7677", () => {
  const client = new ScramClient({
    mechanism: SHA256,
    user: "user",
    password: new Secret("pencil"),
    isToken: false,
    randomBytes: () => decodeBase64("rOprNGfwEbeRWgbNEkqO"),
  });
  equal(decodeUtf8(client.first()), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  const nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const proof = client.next(
    encodeUtf8(`r=${nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`),
  );
  equal(
    decodeUtf8(proof!),
    `c=biws,r=${nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`,
  );
  const end = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";
  equal(client.next(encodeUtf8(end)), null);
});

Deno.test("a user authenticates with SCRAM, whatever characters the name and password contain", async () => {
  for (const mechanism of [SHA256, SHA512]) {
    for (const user of ["alice", "a,b=c", "=2C", "Zoë 😀", "o'x\"\\"]) {
      const password = `${user},=\0 `;
      const server = serverOf(mechanism, { [user]: kept(mechanism, password) });
      const client = clientOf(mechanism, user, password);
      const challenge = await server.respond(client.first());
      equal(challenge.login, null);
      const end = await server.respond(client.next(challenge.token)!);
      deepEqual(end.login, { user, endsMs: null, isByToken: false });
      equal(client.next(end.token), null);
    }
  }
});

Deno.test("a wrong password and an unknown user look the same to the client", async () => {
  const users = { alice: kept(SHA256, "right") };
  const reported = new Set<string>();
  for (const [user, reason] of [["alice", /wrong pass/], ["bob", /no user/]]) {
    const salts = new Set<string>();
    for (let time = 0; time < 2; time++) {
      const server = serverOf(SHA256, users);
      const client = clientOf(SHA256, user as string, "wrong");
      const challenge = await server.respond(client.first());
      salts.add(/s=.*/.exec(decodeUtf8(challenge.token))![0]);
      throws(() => server.respond(client.next(challenge.token)!), (error) => {
        reported.add((error as SaslError).clientMessage);
        return (reason as RegExp).test(String(error));
      });
    }
    equal(salts.size, 1, "The salt of a name never changes");
  }
  equal(reported.size, 1);
});

Deno.test("a proof is accepted once, for its own nonce and header", async () => {
  const users = { alice: kept(SHA256, "right") };
  const client = clientOf(SHA256, "alice", "right");
  const server = serverOf(SHA256, users);
  const challenge = await server.respond(client.first());
  const proof = client.next(challenge.token)!;
  const other = serverOf(SHA256, users);
  await other.respond(client.first());
  throws(() => other.respond(proof), SaslError);
  const text = decodeUtf8(proof);
  const changed = serverOf(SHA256, users);
  await changed.respond(client.first());
  throws(
    () => changed.respond(encodeUtf8(text.replace("c=biws", "c=eSws"))),
    SaslError,
  );
  await server.respond(proof);
  throws(() => server.respond(proof), SaslError);
});

Deno.test("a user may not act for another, and malformed messages are rejected", async () => {
  const users = { alice: kept(SHA256, "right") };
  for (
    const text of [
      "n,a=bob,n=alice,r=abc",
      "p=tls-unique,,n=alice,r=abc",
      "n,,n=,r=abc",
      "n,,n=a=b,r=abc",
      "n,,n=alice",
      "n,,m=x,n=alice,r=abc",
      "",
    ]
  ) {
    const server = serverOf(SHA256, users);
    await rejects(
      async () => await server.respond(encodeUtf8(text)),
      SaslError,
    );
  }
  await rejects(
    async () => await serverOf(SHA256, users).respond(new Uint8Array([255])),
    SaslError,
  );
});

Deno.test("a librdkafka client that repeats its nonce authenticates", async () => {
  const server = serverOf(SHA256, { alice: kept(SHA256, "right") });
  const client = clientOf(SHA256, "alice", "right");
  const nonce = /r=(.*)/.exec(decodeUtf8(client.first()))![1];
  const challenge = decodeUtf8((await server.respond(client.first())).token);
  // The proof signs the exchanged messages, so the client itself must use this form.
  const [, all, salt, count] = /r=(.*),s=(.*),i=(.*)/.exec(challenge)!;
  const salted = pbkdf2(
    "SHA-256",
    encodeUtf8("right"),
    decodeBase64(salt),
    Number(count),
  );
  const clientKey = hmac("SHA-256", salted, encodeUtf8("Client Key"));
  const withoutProof = `c=biws,r=${nonce}${all}`;
  const signature = hmac(
    "SHA-256",
    hash("SHA-256", clientKey),
    encodeUtf8(`n=alice,r=${nonce},${challenge},${withoutProof}`),
  );
  const proof = encodeBase64(clientKey.map((byte, i) => byte ^ signature[i]));
  const { login } = await server.respond(
    encodeUtf8(`${withoutProof},p=${proof}`),
  );
  equal(login?.user, "alice");
});

Deno.test("a delegation token authenticates as its owner", async () => {
  const server = serverOf(SHA512, { id: kept(SHA512, "secret") });
  const client = clientOf(SHA512, "id", "secret", true);
  const challenge = await server.respond(client.first());
  const { login } = await server.respond(client.next(challenge.token)!);
  deepEqual(login, { user: "owner", endsMs: null, isByToken: true });
});

Deno.test("a client rejects a server that does not know the password", async () => {
  const client = clientOf(SHA256, "alice", "right");
  const server = serverOf(SHA256, { alice: kept(SHA256, "right") });
  client.next((await server.respond(client.first())).token);
  throws(() => client.next(encodeUtf8("v=AAAA")), /pretends/);
  const other = clientOf(SHA256, "alice", "right");
  throws(
    () => other.next(encodeUtf8("r=xyz,s=AAAA,i=4096")),
    /another client/,
  );
});
