import { deepStrictEqual, rejects, strictEqual } from "node:assert/strict";
import type { ClientConnection } from "./context.ts";
import { RequestOrder } from "./request_order.ts";

const connection = {} as ClientConnection;
const other = {} as ClientConnection;

/** A promise and the functions that settle it. */
function held<T>() {
  let settle: { done: (value: T) => void; fail: (error: Error) => void };
  const promise = new Promise<T>((done, fail) => settle = { done, fail });
  return { promise, done: settle!.done, fail: settle!.fail };
}

Deno.test("requests run at once if none is waiting", () => {
  const turnstile = new RequestOrder();
  strictEqual(turnstile.pass(connection, () => 2, (given) => given + 1), 3);
});

Deno.test("no request of a connection overtakes one that waits", async () => {
  const turnstile = new RequestOrder();
  const order: string[] = [];
  const slow = held<string>();
  const pass = (from: ClientConnection, name: string, wait?: Promise<string>) =>
    turnstile.pass(
      from,
      () => {
        order.push(`${name} prepares`);
        return wait ?? name;
      },
      (given) => {
        order.push(`${given} works`);
        return given;
      },
    );
  const slower = held<string>();
  const responses = [
    pass(connection, "a", slow.promise),
    pass(connection, "b"),
    pass(connection, "c", slower.promise),
    pass(connection, "d"),
  ];
  strictEqual(pass(other, "x"), "x");
  deepStrictEqual(order, ["a prepares", "x prepares", "x works"]);
  order.length = 0;
  slow.done("a");
  slower.done("c");
  deepStrictEqual(await Promise.all(responses), ["a", "b", "c", "d"]);
  deepStrictEqual(order, [
    "a works",
    "b prepares",
    "b works",
    "c prepares",
    "c works",
    "d prepares",
    "d works",
  ]);
  strictEqual(pass(connection, "e"), "e", "nobody waits any more");
});

Deno.test("a failed request does not block the next", async () => {
  const turnstile = new RequestOrder();
  const failing = held<number>();
  const rejected = turnstile.pass(connection, () => failing.promise, () => 1);
  const next = turnstile.pass(connection, () => {
    throw new Error("its own");
  }, () => 2);
  const last = turnstile.pass(connection, () => 3, (given) => given);
  failing.fail(new Error("no answer"));
  await rejects(Promise.resolve(rejected), /no answer/);
  await rejects(Promise.resolve(next), /its own/);
  strictEqual(await last, 3);
});
