import { deepEqual, equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../base/bytes.ts";
import { Secret } from "../../config/secret.ts";
import { SaslError, type SaslReply } from "./mechanism.ts";
import { plainClient, plainServer } from "./plain.ts";

const USERS = new Map([["alice", new Secret("geheim")], [
  "Zoë",
  new Secret("😀"),
]]);

function login(token: string) {
  return plainServer(USERS).respond(encodeUtf8(token)) as SaslReply;
}

Deno.test("PLAIN authenticates a user by password", () => {
  for (const [user, password] of USERS) {
    const client = plainClient(user, password);
    const reply = plainServer(USERS).respond(client.first()) as SaslReply;
    deepEqual(reply.login, { user, endsMs: null, isByToken: false });
    equal(reply.token.length, 0);
    equal(client.next(reply.token), null);
  }
  equal(login("alice\0alice\0geheim").login?.user, "alice");
});

Deno.test("PLAIN rejects everything else, and does not reveal whether a user exists", () => {
  const reported = new Set<string>();
  for (const token of ["\0alice\0wrong", "\0bob\0geheim", "\0alice\0geheim "]) {
    throws(() => login(token), (error) => {
      reported.add((error as SaslError).clientMessage);
      return !String(error).includes("geheim");
    });
  }
  equal(reported.size, 1);
  const malformed = [
    "",
    "alice",
    "\0alice",
    "\0\0geheim",
    "\0alice\0",
    "\0a\0b\0c",
  ];
  for (const token of malformed) throws(() => login(token), SaslError);
  throws(() => login("bob\0alice\0geheim"), /authorization id must match/);
});
