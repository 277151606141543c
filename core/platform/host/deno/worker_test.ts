import { deepStrictEqual, match } from "node:assert/strict";
import { startWorker, type ThreadEntry } from "./worker.ts";

/** Sends messages to a new thread and waits for its death. */
function runUntilDeath(
  entry: ThreadEntry,
  messages: unknown[],
): Promise<{ received: unknown[]; reason: string }> {
  return new Promise((resolve) => {
    const received: unknown[] = [];
    const worker = startWorker(entry, {
      onMessage: (message) => received.push(message),
      onDeath: (reason) => resolve({ received, reason }),
    });
    for (const message of messages) worker.post(message);
  });
}

Deno.test("a thread gets the messages that were sent while it started, in order", async () => {
  const received: number[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  const worker = startWorker<number, number>("core/testing/echo_thread.ts", {
    onMessage: (message) => received.push(message) === 3 && resolve(),
    onDeath: () => resolve(),
  });
  for (const message of [1, 2, 3]) worker.post(message);
  await promise;
  worker.terminate();
  deepStrictEqual(received, [1, 2, 3]);
});

Deno.test("an uncaught error ends the thread, not the process", async () => {
  const { reason } = await runUntilDeath("core/testing/echo_thread.ts", [
    "throw",
  ]);
  match(reason, /planted/);
});

Deno.test("a thread that cannot load is reported as dead", async () => {
  const { reason } = await runUntilDeath("core/missing_thread.ts", [1]);
  // Tests that check types report the missing module as a type error.
  match(reason, /missing_thread|Type checking failed/);
});
