import { deepEqual, equal, throws } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../base/bytes.ts";
import { Secret } from "../../config/secret.ts";
import {
  CLIENT_PLACE,
  DigestClient,
  digestProof,
  DigestServer,
  QUORUM_PLACE,
} from "./digest_md5.ts";
import { SaslError } from "./mechanism.ts";

const randomBytes = (count: number) =>
  crypto.getRandomValues(new Uint8Array(count));

function sides(user: string, password: string, place = CLIENT_PLACE) {
  const users = new Map([["bob", new Secret("gehéim")], [
    'Z"ë,=\\',
    new Secret("😀"),
  ]]);
  return {
    server: new DigestServer({ place: CLIENT_PLACE, users, randomBytes }),
    client: new DigestClient({
      place,
      user,
      password: new Secret(password),
      randomBytes,
    }),
  };
}

Deno.test("digestProof() matches the example in RFC 2831", () => {
  const said = new Map([
    ["charset", "utf-8"],
    ["username", "chris"],
    ["realm", "elwood.innosoft.com"],
    ["nonce", "OA6MG9tEQGm2hh"],
    ["nc", "00000001"],
    ["cnonce", "OA6MHXh6VqTrRk"],
  ]);
  const uri = "imap/elwood.innosoft.com";
  const proof = (subject: string) =>
    digestProof({ said, password: "secret", subject });
  equal(proof(`AUTHENTICATE:${uri}`), "d388dad90d4bbd760a152321f2143af7");
  equal(proof(`:${uri}`), "ea40f60335c427b5527b84dbabcdfffd");
});

Deno.test("a user authenticates with DIGEST-MD5, whatever characters the name and password contain", () => {
  for (const [user, password] of [["bob", "gehéim"], ['Z"ë,=\\', "😀"]]) {
    const { server, client } = sides(user, password);
    const challenge = server.respond(client.first());
    equal(challenge.login, null);
    const end = server.respond(client.next(challenge.token)!);
    deepEqual(end.login, { user, endsMs: null, isByToken: false });
    equal(client.next(end.token), null);
    throws(() => server.respond(new Uint8Array(0)), SaslError);
  }
});

Deno.test("a wrong password, an unknown user and a wrong service are rejected", () => {
  for (
    const { server, client } of [
      sides("bob", "wrong"),
      sides("nobody", "gehéim"),
      sides("bob", "gehéim", QUORUM_PLACE),
    ]
  ) {
    const { token } = server.respond(client.first());
    throws(() => server.respond(client.next(token)!), SaslError);
  }
});

Deno.test("a response is valid only for its own challenge, and malformed responses are rejected", () => {
  const { server, client } = sides("bob", "gehéim");
  const response = client.next(server.respond(client.first()).token)!;
  const other = sides("bob", "gehéim").server;
  other.respond(new Uint8Array(0));
  throws(() => other.respond(response), /does not match the challenge/);
  for (
    const text of [
      "",
      "username",
      'username="bob',
      decodeUtf8(response) + ',username="x"',
      decodeUtf8(response).replace(/response=\w+/, "response="),
    ]
  ) {
    const { server } = sides("bob", "gehéim");
    server.respond(new Uint8Array(0));
    throws(() => server.respond(encodeUtf8(text)), SaslError);
  }
});

Deno.test("the name and the password are each hashed in Latin-1 if they fit it", () => {
  const said = new Map(
    Object.entries({
      charset: "utf-8",
      username: "jörg",
      realm: "r",
      nonce: "n",
      cnonce: "c",
    }),
  );
  const proof = (password: string, isAllUtf8 = false) =>
    digestProof({ said, password, subject: "s", isAllUtf8 });
  equal(proof("ß"), "9a4aa3fac2f7212504a507abc00a7dd7");
  equal(proof("ß€"), "6d4d6eea6ee37f4b908449f80bb8828f");
  equal(proof("ß", true), "55de0dbe37424e0878f851fd62249729");
});
