import { deepEqual, equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../../base/bytes.ts";
import { Secret } from "../../config/secret.ts";
import { type SaslAnswer, SaslError } from "./mechanism.ts";
import { plainClient, plainServer } from "./plain.ts";

const USERS = new Map([["alice", new Secret("geheim")], [
  "Zoë",
  new Secret("😀"),
]]);

function login(token: string) {
  return plainServer(USERS).answer(encodeUtf8(token)) as SaslAnswer;
}

Deno.test("PLAIN knows a user by the password", () => {
  for (const [user, password] of USERS) {
    const client = plainClient(user, password);
    const answer = plainServer(USERS).answer(client.first()) as SaslAnswer;
    deepEqual(answer.login, { user, endsMs: null, isByToken: false });
    equal(answer.token.length, 0);
    equal(client.next(answer.token), null);
  }
  equal(login("alice\0alice\0geheim").login?.user, "alice");
});

Deno.test("PLAIN refuses all else, and tells nobody whether a user exists", () => {
  const told = new Set<string>();
  for (const token of ["\0alice\0wrong", "\0bob\0geheim", "\0alice\0geheim "]) {
    throws(() => login(token), (error) => {
      told.add((error as SaslError).told);
      return !String(error).includes("geheim");
    });
  }
  equal(told.size, 1);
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
