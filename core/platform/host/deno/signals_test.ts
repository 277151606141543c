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
