import { equal, fail, match } from "node:assert/strict";
import { denoHost } from "../../platform/host/deno_host.ts";
import { FakeProcess } from "../../testing/fakes/fake_process.ts";
import {
  brokerPhrases,
  nodePhrases,
  zookeeperPhrases,
} from "./ready_phrases.ts";
import { appendToScriptLogs, prepareDaemonOutput } from "./script_logs.ts";

const OUTPUTS = { kafka: "kafkaServer.out", zookeeper: "zookeeper.out" };
const address = { host: "::1", port: 9092 };
const PHRASES = [
  brokerPhrases(1, [{ address }, { address }]),
  nodePhrases(1, [{ address }]),
  zookeeperPhrases(address),
];
/** The phrases after it span two reads. */
const LOG = `é ${"x".repeat(2 ** 20 - 40)}\nready\n`;

for (const [server, name] of Object.entries(OUTPUTS)) {
  Deno.test(`${name} keeps its log, and has the ready phrases of the latest start only`, () => {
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
      for (const phrases of PHRASES) {
        Deno.writeTextFileSync(
          `${home}/${name}`,
          `${LOG}${phrases}\n{"message":"${phrases}"}\n`,
        );
        prepareDaemonOutput(context, `${home}/${name}`);
        const expired = "(an earlier start)".padEnd(phrases.length);
        equal(
          read(name).replace(LOG, "LOG"),
          `LOG${expired}\n{"message":"${expired}"}\n`,
        );
        equal(read(`logs/${name}`), `kq writes its log to ${home}/${name}\n`);
        appendToScriptLogs(context, "started");
        match(read(`logs/${name}`), /INFO started/);
      }

      Deno.writeTextFileSync(`${home}/logs/${name}`, "redirected by a shell");
      prepareDaemonOutput(context, `${home}/logs/${name}`);
      appendToScriptLogs(context, "started");
      equal(read(`logs/${name}`), "redirected by a shell");
    } finally {
      Deno.removeSync(home, { recursive: true });
    }
  });
}
