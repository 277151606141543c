// Signal listeners in a real process.

import { equal } from "node:assert/strict";

Deno.test("under nohup, a process that listens for signals survives a hangup, and so do its children", async () => {
  const program = `
    import { addSignalListener } from "${import.meta.resolve("./signals.ts")}";
    addSignalListener("SIGTERM", () => {});
    addSignalListener("SIGHUP", () => Deno.exit(1));
    const { code } = await new Deno.Command("sh", { args: ["-c", "kill -HUP $PPID $$"] }).output();
    Deno.exit(code);`;
  const { code } = await new Deno.Command("nohup", {
    args: [Deno.execPath(), "eval", program],
  }).output();
  equal(code, 0);
});

Deno.test("an application that listens for a hangup takes it over, also under nohup", async () => {
  const program = `
    import { addSignalListener, shareSignals } from "${
    import.meta.resolve("./signals.ts")
  }";
    addSignalListener("SIGHUP", () => Deno.exit(1));
    shareSignals();
    process.on("SIGHUP", () => setTimeout(() => Deno.exit(0), 100));
    Deno.kill(Deno.pid, "SIGHUP");
    setTimeout(() => Deno.exit(2), 10_000);`;
  for (const wrapper of ["env", "nohup"]) {
    const { code } = await new Deno.Command(wrapper, {
      args: [Deno.execPath(), "eval", program],
    }).output();
    equal(code, 0, wrapper);
  }
});
