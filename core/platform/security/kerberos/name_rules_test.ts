import { equal, throws } from "node:assert/strict";
import { shortNamer } from "./name_rules.ts";

const CASES: readonly (readonly [
  rules: string,
  principal: string,
  user: string | null,
])[] = [
  ["DEFAULT", "alice@HOME", "alice"],
  ["DEFAULT", "kafka/kq1@HOME", "kafka"],
  ["DEFAULT", "alice@OTHER", null],
  ["DEFAULT", "alice@home", null],
  ["DEFAULT", "a/b/c@HOME", null],
  ["RULE:[1:$1@$0](.*@OTHER)s/@.*//,DEFAULT", "alice@OTHER", "alice"],
  ["RULE:[1:$1@$0](.*@OTHER)s/@.*//,DEFAULT", "alice@OTHER.ORG", null],
  ["RULE:[1:$1@$0](.*@OTHER)s/@.*//,DEFAULT", "alice/kq1@OTHER", null],
  ["RULE:[1:$1](bob|eve)", "bobby@HOME", null],
  ["RULE:[2:$2-$1]", "kafka/kq1@OTHER", "kq1-kafka"],
  ["RULE:[1:$1]s/a/o/", "banana@HOME", "bonana"],
  ["RULE:[1:$1]s/a/o/g/U", "banana@HOME", "BONONO"],
  ["RULE:[1:$1]/L", "Alice@HOME", "alice"],
  ["RULE:[1:$1]s/svc-(.*)/$1/L", "svc-Shop@HOME", "shop"],
  ["RULE:[1:$1]", "$0@HOME", "$0"],
  // A rule that fails does not pass the principal on.
  ["RULE:[1:$1@$0],DEFAULT", "alice@HOME", null],
  ["RULE:[1:$2],DEFAULT", "alice@HOME", null],
  ["RULE:[1:$1]s/a/$1/,DEFAULT", "alice@HOME", null],
  ["RULE:[1:$1]s/(.+)/$2/,DEFAULT", "alice@HOME", null],
  // Apache Kafka gives these a name.
  ["RULE:[1:$1]s/.*//", "alice@HOME", null],
  ["DEFAULT", "alice\\/x@HOME", null],
  ["DEFAULT", "WELLKNOWN/ANONYMOUS@HOME", null],
];

Deno.test("shortNamer() applies the first rule that matches", () => {
  for (const [rules, principal, user] of CASES) {
    equal(
      shortNamer(rules.split(","))(principal, "HOME"),
      user,
      `${rules} ${principal}`,
    );
  }
  equal(shortNamer(["DEFAULT"])("alice@HOME", null), null);
});

Deno.test("shortNamer() rejects malformed rules", () => {
  for (
    const rule of ["default", "RULE:[:$1]", "RULE:[1:$1]/X", "RULE:[1:$1]([)"]
  ) {
    throws(() => shortNamer([rule]), /to.local.rules: expected/);
  }
});
