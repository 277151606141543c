// `kq consume -s -N`: the last records, even if markers or gaps use up offsets.

import { deepEqual, equal } from "node:assert/strict";
import { startTestBroker } from "../../core/testing/fixtures/command_world.ts";

Deno.test("consume -s -N counts records, not offsets, and stops when -n is reached", async () => {
  const directory = await Deno.makeTempDir({ prefix: "kq-last-" });
  const broker = await startTestBroker(`${directory}/data`);
  try {
    const kq = async (line: string, stdin = "") => {
      const { exitCode, stdout, stderr } = await broker.kq(line.split(" "), {
        stdin,
      });
      equal(exitCode, 0, `${line}: ${stderr}`);
      return stdout.trim().split("\n").join(" ");
    };
    const send = (line: string, ...values: string[]) =>
      kq(`produce ${line}`, values.map((value) => `${value}\n`).join(""));
    await kq("topic create t -p 2");
    // Partition 0: a b c, marker, d, marker, e, marker; partition 1 is empty.
    await send("t -p 0 --transactional-id x", "a", "b", "c");
    await send("t -p 0 --transactional-id x", "d");
    await send("t -p 0 --transactional-id x", "e");
    const cases: [flags: string, values: string][] = [
      ["t:0 -s -1 -n 1", "e"],
      ["t:0 -s -2 -n 2", "d e"],
      ["t:0 -s -3 --until-end", "c d e"],
      ["t:0 -s -4 -n 4 --isolation-level read_committed", "b c d e"],
      ["t:0 -s -9 -n 9", "a b c d e"],
      ["t -s -2 -n 2", "d e"],
      ["t -s -2 -n 4", "d e"],
      ["t:1 -s -2 -n 2", ""],
      ["t:1 -s 0 -e 1", ""],
      ["t -s 0 -e 2", "a b"],
      ["t:0 -s -2 -n 2 -g g", "d e"],
    ];
    for (const [flags, values] of cases) {
      equal(await kq(`consume ${flags}`), values, flags);
    }
    await kq("topic create k -p 1 --config cleanup.policy=compact");
    await send(
      "k -k :",
      "a:1",
      "b:1",
      ..."c".repeat(40).split("").map((key, i) => `${key}:${i}`),
    );
    await kq("compact k");
    await send("k -k :", "d:1");
    deepEqual(await kq("consume k -s -3 -n 3 -f %k%v\\n"), "b1 c39 d1");
  } finally {
    await broker.stop();
    await Deno.remove(directory, { recursive: true });
  }
});
