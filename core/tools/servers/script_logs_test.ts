import { equal, fail, match } from "node:assert/strict";
import { denoHost } from "../../platform/host/deno_host.ts";
import { FakeProcess } from "../../testing/fakes/fake_process.ts";
import { appendToScriptLogs, prepareDaemonOutput } from "./script_logs.ts";

const OUTPUTS = { kafka: "kafkaServer.out", zookeeper: "zookeeper.out" };

for (const [server, name] of Object.entries(OUTPUTS)) {
  Deno.test(`${name} has the ready line of the latest start only`, () => {
    const home = Deno.makeTempDirSync();
    const read = (path: string) => Deno.readTextFileSync(`${home}/${path}`);
    const context = {
      scriptPath: `${home}/bin/${server}-server-start.sh`,
      host: denoHost(),
      process: new FakeProcess({}),
      note: (text: string) => fail(text),
    };
    try {
      for (const each of ["bin", "config"]) Deno.mkdirSync(`${home}/${each}`);
      for (const line of ["first\n", "second\n"]) {
        Deno.writeTextFileSync(`${home}/${name}`, line);
        prepareDaemonOutput(context, `${home}/${name}`);
        equal(read(name), "");
        equal(read(`logs/${name}`), `kq writes its log to ${home}/${name}\n`);
        appendToScriptLogs(context, "started");
        match(read(`logs/${name}`), /INFO started/);
      }
      equal(read(`${name}.old`), "first\nsecond\n");

      Deno.writeTextFileSync(`${home}/logs/${name}`, "redirected by a shell");
      appendToScriptLogs(context, "started");
      equal(read(`logs/${name}`), "redirected by a shell");
    } finally {
      Deno.removeSync(home, { recursive: true });
    }
  });
}
