import { equal } from "node:assert/strict";
import { Secret } from "../config/secret.ts";
import { openPassword } from "./stored_passwords.ts";

/** By Apache Kafka 3.9.1, in CBC and in GCM. */
const STORED = Deno.readTextFileSync(
  new URL(
    "../../../testdata/certificates/stored_passwords.txt",
    import.meta.url,
  ),
).trim().split("\n");

Deno.test("passwords stored by Apache Kafka are decrypted only with their secret", () => {
  equal(STORED.length, 2);
  for (const stored of STORED) {
    equal(openPassword(stored, new Secret("hush")), "päss, word");
    equal(openPassword(stored, new Secret("other")), null);
    equal(openPassword(stored.slice(0, -8), new Secret("hush")), null);
  }
  equal(openPassword("in the clear", new Secret("hush")), null);
});
