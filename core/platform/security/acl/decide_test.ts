import { deepEqual, equal } from "node:assert/strict";
import * as fc from "fast-check";
import { plainAddress } from "./address.ts";
import { type Asker, decide, mayToSome } from "./decide.ts";
import {
  type Operation,
  operations,
  operationsOf,
  type PatternType,
  type Permission,
  type ResourceType,
  type Rule,
} from "./rule.ts";
import { RuleBook, type RulesAbout } from "./rule_book.ts";

const STRICT = { superUsers: new Set<string>(), allowsWhereNoRule: false };
const ALICE: Asker = { principal: "User:alice", host: "10.0.0.7" };

function rule(
  operation: Operation,
  options: Partial<Rule> = {},
): Rule {
  return {
    principal: "User:alice",
    host: "*",
    operation,
    permission: "Allow",
    ...options,
  };
}

function about(
  name: string,
  rules: readonly Rule[],
  patternType: PatternType = "Literal",
  resourceType: ResourceType = "Topic",
): RulesAbout {
  return { resourceType, name, patternType, rules };
}

function may(
  operation: Operation,
  entries: readonly RulesAbout[],
  { asker = ALICE, name = "orders", settings = STRICT } = {},
): boolean {
  const question = { asker, operation, resourceType: "Topic", name } as const;
  return decide(question, new RuleBook(entries), settings).isAllowed;
}

Deno.test("the configuration decides if the resource has no ACLs", () => {
  const open = { superUsers: new Set<string>(), allowsWhereNoRule: true };
  equal(may("Read", []), false);
  equal(may("Read", [], { settings: open }), true);
  const others = [about("orders", [rule("Read", { principal: "User:bob" })])];
  equal(may("Read", others, { settings: open }), false);
});

Deno.test("a super user is allowed despite a deny ACL", () => {
  const entries = [about("*", [rule("All", { permission: "Deny" })])];
  equal(may("Write", entries), false);
  const settings = { ...STRICT, superUsers: new Set(["User:alice"]) };
  equal(may("Write", entries, { settings }), true);
});

Deno.test("a literal, wildcard or prefixed ACL allows access", () => {
  equal(may("Read", [about("orders", [rule("Read")])]), true);
  equal(may("Read", [about("*", [rule("Read")])]), true);
  equal(may("Read", [about("ord", [rule("Read")], "Prefixed")]), true);
  equal(may("Read", [about("orders", [rule("Read")], "Prefixed")]), true);
  equal(may("Read", [about("orders2", [rule("Read")], "Prefixed")]), false);
  equal(may("Read", [about("rders", [rule("Read")], "Prefixed")]), false);
  equal(may("Read", [about("order", [rule("Read")])]), false);
  equal(may("Write", [about("orders", [rule("Read")])]), false);
  equal(may("Write", [about("orders", [rule("All")])]), true);
});

Deno.test("a deny ACL wins, wherever it appears", () => {
  const allowed = about("orders", [rule("All")]);
  const deny = (operation: Operation) =>
    rule(operation, { permission: "Deny", principal: "User:*" });
  equal(may("Read", [allowed, about("o", [deny("Read")], "Prefixed")]), false);
  equal(may("Read", [allowed, about("*", [deny("All")])]), false);
  equal(may("Read", [allowed, about("*", [deny("Write")])]), true);
});

Deno.test("denying an operation does not deny the operations that it implies", () => {
  for (const operation of ["Read", "Write", "Delete", "Alter"] as const) {
    equal(may("Describe", [about("orders", [rule(operation)])]), true);
    const entries = [about("orders", [
      rule("Describe"),
      rule(operation, { permission: "Deny" }),
    ])];
    equal(may("Describe", entries), true, `Deny ${operation}`);
  }
  equal(may("Describe", [about("orders", [rule("Create")])]), false);
  equal(
    may("DescribeConfigs", [about("orders", [rule("AlterConfigs")])]),
    true,
  );
  const entries = [about("orders", [
    rule("Read"),
    rule("Describe", { permission: "Deny" }),
  ])];
  equal(may("Read", entries), true);
  equal(may("Describe", entries), false);
});

Deno.test("hosts are compared as addresses, and as networks only if they are marked", () => {
  const from = (host: string, ruleHost: string) =>
    may("Read", [about("orders", [rule("Read", { host: ruleHost })])], {
      asker: { principal: "User:alice", host: plainAddress(host) },
    });
  equal(from("::1", "0:0:0:0:0:0:0:1"), true);
  equal(from("0:0:0:0:0:0:0:1", "::1"), true);
  equal(from("::ffff:10.0.0.7", "10.0.0.7"), true);
  equal(from("10.0.0.7", "10.0.0.0/8"), false);
  equal(from("10.0.0.8", "10.0.0.7"), false);
  equal(from("2001:DB8::1", "2001:db8:0:0:0:0:0:1"), true);
});

Deno.test("a verdict names the deciding ACL", () => {
  const deny = rule("Write", { permission: "Deny" });
  const book = new RuleBook([
    about("orders", [rule("Write")]),
    about("or", [deny], "Prefixed"),
  ]);
  const verdict = decide(
    {
      asker: ALICE,
      operation: "Write",
      resourceType: "Topic",
      name: "orders",
    },
    book,
    STRICT,
  );
  deepEqual(verdict, {
    isAllowed: false,
    by: "rule",
    pattern: { resourceType: "Topic", name: "or", patternType: "Prefixed" },
    rule: { ...deny, address: "*" },
  });
});

Deno.test("whether a principal may write to at least one topic", () => {
  const some = (entries: readonly RulesAbout[], allowsWhereNoRule = false) =>
    mayToSome(
      { asker: ALICE, operation: "Write", resourceType: "Topic" },
      new RuleBook(entries),
      { ...STRICT, allowsWhereNoRule },
    );
  const deny = rule("Write", { permission: "Deny" });
  equal(some([]), false);
  equal(some([], true), true);
  equal(some([about("orders", [rule("Write")])]), true);
  equal(some([about("orders", [rule("Read")])]), false);
  equal(some([about("orders", [rule("Write"), deny])]), false);
  equal(
    some([about("orders", [rule("Write")]), about("or", [deny], "Prefixed")]),
    false,
  );
  equal(
    some([about("or", [rule("Write")], "Prefixed"), about("or", [deny])]),
    true,
  );
  equal(some([about("*", [rule("Write")]), about("orders", [deny])]), true);
  equal(some([about("a", [rule("Write")]), about("*", [deny])], true), false);
});

Deno.test("the index finds the same ACLs as a linear search", async () => {
  const name = fc.stringMatching(/^[ab*]{1,4}$/);
  const entry = fc.record({
    resourceType: fc.constantFrom<ResourceType>("Topic", "Group"),
    name,
    patternType: fc.constantFrom<PatternType>("Literal", "Prefixed"),
    rules: fc.array(
      fc.record({
        principal: fc.constantFrom("User:alice", "User:bob", "User:*"),
        host: fc.constantFrom("*", "10.0.0.7", "10.0.0.8"),
        operation: fc.constantFrom<Operation>(
          ...Object.keys(operations) as Operation[],
        ),
        permission: fc.constantFrom<Permission>("Allow", "Deny"),
      }),
      { maxLength: 3 },
    ),
  });
  await fc.assert(fc.property(
    fc.array(entry, { maxLength: 12 }),
    fc.constantFrom<Operation>(...operationsOf.Topic),
    name,
    (entries, operation, name) => {
      // The last entry for a pattern wins.
      const standing = new Map(
        entries.map((each) => [
          `${each.resourceType} ${each.patternType} ${each.name}`,
          each,
        ]),
      );
      const given: Partial<Record<Operation, Operation[]>> = {
        Describe: ["Read", "Write", "Delete", "Alter"],
        DescribeConfigs: ["AlterConfigs"],
      };
      const rules = [...standing.values()].filter((each) =>
        each.resourceType === "Topic" &&
        (each.patternType === "Prefixed"
          ? name.startsWith(each.name)
          : each.name === name || each.name === "*")
      ).flatMap((each) => each.rules).filter((each) =>
        each.principal !== "User:bob" && each.host !== "10.0.0.8"
      );
      const has = (permission: Permission, wanted: readonly Operation[]) =>
        rules.some((each) =>
          each.permission === permission &&
          ["All", ...wanted].includes(each.operation)
        );
      const expected = !has("Deny", [operation]) &&
        has("Allow", [operation, ...given[operation] ?? []]);
      equal(may(operation, entries, { name }), expected);
    },
  ));
});

Deno.test("a host in CIDR notation matches the addresses of its range", () => {
  const cases: [range: string, address: string, isMatch: boolean][] = [
    ["10.0.0.0/8", "10.255.255.255", true],
    ["10.0.0.7/24", "::ffff:10.0.0.0", true],
    ["10.0.0.0/30", "10.0.0.4", false],
    ["0.0.0.0/0", "::1", false],
    ["2001:db8::/32", "2001:db8:1::7", true],
    ["2001:db8::/32", "2001:db9::7", false],
    ["10.0.0.7/33", "10.0.0.7", false],
  ];
  for (const [host, address, isMatch] of cases) {
    const asker = { ...ALICE, host: plainAddress(address) };
    const allow = [rule("Read", { host, isRange: true })];
    const deny = [
      rule("Read"),
      rule("Read", { host, isRange: true, permission: "Deny" }),
    ];
    equal(may("Read", [about("orders", allow)], { asker }), isMatch, host);
    equal(may("Read", [about("orders", deny)], { asker }), !isMatch, host);
  }
});
