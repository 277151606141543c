import { equal } from "node:assert/strict";
import { JobRunner } from "./commands.ts";

async function exitCodeOf(script: string, sizeBytes: number): Promise<number> {
  const jobs = new JobRunner();
  const input = new Uint8Array(sizeBytes);
  const code = await jobs.start(["sh", "-c", script], {}, input).ended;
  await jobs.close();
  return code;
}

Deno.test("a job's input is a complete file, which the death of its worker cannot truncate", async () => {
  for (const size of [0, 300_000]) {
    const script = `[ -f /dev/stdin ] && [ $(wc -c) = ${size} ]`;
    equal(await exitCodeOf(script, size), 0);
  }
});

Deno.test("without a temporary directory, a job's input is a pipe", async () => {
  const { makeTempFileSync } = Deno;
  Deno.makeTempFileSync = () => {
    throw new Deno.errors.PermissionDenied();
  };
  try {
    const script = "[ -p /dev/stdin ] && [ $(wc -c) = 300000 ]";
    equal(await exitCodeOf(script, 300_000), 0);
  } finally {
    Deno.makeTempFileSync = makeTempFileSync;
  }
});

Deno.test("a watched job reports how much of its input it has left unread", async () => {
  const jobs = new JobRunner(), input = new TextEncoder().encode("one\ntwo\n");
  for (
    const [script, unreadBytes] of [
      ["cat >/dev/null", 0],
      ["cat /dev/stdin >/dev/null", 0],
      ["read -r line", 4],
      ["cat </dev/null", 8],
      ["true", 8],
    ] as const
  ) {
    const job = jobs.start(["sh", "-c", script], {}, input, {
      watchesInput: true,
    });
    equal(await job.unreadBytes, unreadBytes, script);
  }
  await jobs.close();
});
