import { deepStrictEqual, match } from "node:assert/strict";
import { breaksOf } from "./compare.ts";
import { type Declarations, readDeclarations } from "./read.ts";

/** A member as it was released, the member now, and what the comparison reports. */
const CHANGES: readonly (readonly [string, string, ...string[]])[] = [
  ["a(x: string): void", "", "Client.a is gone"],
  [
    "b(x: string | number): void",
    "b(x: string): void",
    'Client.b(0): "may be number" no longer holds',
  ],
  [
    "c(): void",
    "c(x: string): void",
    'Client.c: "takes 0 arguments" no longer holds',
  ],
  [
    "d(): Promise<string>",
    "d(): Promise<string | null>",
    'Client.d() Promise<0>: "is only string" no longer holds',
  ],
  [
    "e(o: { x?: 1; y?: 1 }): void",
    "e(o: { x?: 1 }): void",
    "Client.e(0).y is gone",
  ],
  [
    "f(o: { x: 1 }): void",
    "f(o: { x: 1; y: 1 }): void",
    'Client.f(0): "requires only {x}" no longer holds',
  ],
  [
    "g(f: (x: string) => void): void",
    "g(f: (x: string | null) => void): void",
    'Client.g(0)(0): "is only string" no longer holds',
  ],
  ["h(): void", "protected h(): void", "Client.h is gone"],
  ["", "added(): void"],
  ["i(x: string): void", "i(renamed: string | URL, y?: number): void"],
  ["j(o: { x: 1 }): { x: 1 }", "j(o: { x: 1; y?: 1 }): { x: 1; y: 1 }"],
  ['k(): "a" | "b"', 'k(): "a" | "b" | "c"'],
  ["l(f: () => void): void", "l(f: (x: string) => void): void"],
  ["private m(): void; #n: 1", ""],
];

async function declarationsOf(members: string[]): Promise<Declarations> {
  const root = await Deno.makeTempDir({ prefix: "kq-declarations-" });
  try {
    await Deno.writeTextFile(
      `${root}/entry.ts`,
      `interface Hidden { x: 1 }\nexport declare class Client {\n${
        members.join("\n")
      }\n}`,
    );
    return await readDeclarations(root, { kq: "entry.ts" });
  } finally {
    await Deno.remove(root, { recursive: true });
  }
}

Deno.test("removed members and changed signatures are reported, and additions are not", async () => {
  const released = await declarationsOf(CHANGES.map(([before]) => before));
  const now = await declarationsOf(CHANGES.map(([, after]) => after));
  deepStrictEqual(
    breaksOf(released.facts, now.facts),
    CHANGES.flatMap((change) => change.slice(2)),
  );
  deepStrictEqual(now.problems, []);
});

Deno.test("a type that a signature uses must be exported", async () => {
  const { problems } = await declarationsOf(["a(): Promise<Hidden[]>"]);
  match(
    problems.join("\n"),
    /^Hidden of .*entry\.ts is used by a public type: export it$/,
  );
});
