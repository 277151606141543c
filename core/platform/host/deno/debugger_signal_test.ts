import { strictEqual } from "node:assert/strict";

Deno.test("SIGUSR1 opens no debugger, and still ends a child", async () => {
  const path = await Deno.makeTempFile({ suffix: ".js" });
  Deno.writeTextFileSync(
    path,
    `
    import { url } from "node:inspector";
    import { setTimeout as sleep } from "node:timers/promises";
    import { disableDebuggerSignal } from "${
      import.meta.resolve("./debugger_signal.ts")
    }";
    disableDebuggerSignal();
    for (let count = 0; count < 8; count++) {
      Deno.kill(Deno.pid, "SIGUSR1");
      await sleep(100);
    }
    const { signal } = new Deno.Command("sh", { args: ["-c", "kill -USR1 $$"] }).outputSync();
    console.log(url() + " " + signal);`,
  );
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", path],
  }).output();
  await Deno.remove(path);
  strictEqual(new TextDecoder().decode(stdout), "undefined SIGUSR1\n");
});
