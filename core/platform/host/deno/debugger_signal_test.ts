import { strictEqual } from "node:assert/strict";
import { freePorts } from "../../../testing/free_ports.ts";

Deno.test("NODE_OPTIONS and SIGUSR1 leave no debugger, and the signal still ends a child", async () => {
  const path = await Deno.makeTempFile({ suffix: ".js" });
  Deno.writeTextFileSync(
    path,
    `
    import { url } from "node:inspector";
    import { setTimeout as sleep } from "node:timers/promises";
    import { closeInheritedDebugger, disableDebuggerSignal } from "${
      import.meta.resolve("./debugger_signal.ts")
    }";
    closeInheritedDebugger();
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
    env: { NODE_OPTIONS: `--inspect=127.0.0.1:${freePorts()}` },
  }).output();
  await Deno.remove(path);
  strictEqual(new TextDecoder().decode(stdout), "undefined SIGUSR1\n");
});

Deno.test("an application that listens for SIGUSR1 gets it, and no debugger stays open", async () => {
  const path = await Deno.makeTempFile({ suffix: ".js" });
  Deno.writeTextFileSync(
    path,
    `
    import { url } from "node:inspector";
    import { setTimeout as sleep } from "node:timers/promises";
    import { disableDebuggerSignal } from "${
      import.meta.resolve("./debugger_signal.ts")
    }";
    import { shareSignals } from "${import.meta.resolve("./signals.ts")}";
    disableDebuggerSignal();
    shareSignals();
    let count = 0;
    process.on("SIGUSR1", () => count++);
    await sleep(700);
    Deno.kill(Deno.pid, "SIGUSR1");
    await sleep(1500);
    console.log(url() + " " + count);`,
  );
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", path],
  }).output();
  await Deno.remove(path);
  strictEqual(new TextDecoder().decode(stdout), "undefined 1\n");
});
