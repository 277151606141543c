import { strictEqual } from "node:assert/strict";

const PROGRAM = `
import { denoProcess } from "${new URL("process.ts", import.meta.url)}";
if (Deno.args[0] === "child") console.log("started");
else {
  const own = denoProcess(), path = Deno.execPath();
  Deno.removeSync(path);
  Deno.symlinkSync(Deno.args[0], path);
  await own.startAnother(["child"], console.log).ended;
}`;

Deno.test("a process can start itself after an upgrade has replaced its runtime", async () => {
  const folder = Deno.makeTempDirSync({ prefix: "with space " });
  try {
    Deno.copyFileSync(Deno.execPath(), `${folder}/deno`);
    Deno.writeTextFileSync(`${folder}/kq.js`, PROGRAM);
    const { stdout } = await new Deno.Command(`${folder}/deno`, {
      args: ["run", "-A", `${folder}/kq.js`, Deno.execPath()],
      stderr: "inherit",
    }).output();
    strictEqual(new TextDecoder().decode(stdout), "started\n");
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
});
