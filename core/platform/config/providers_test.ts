import { deepEqual, equal, throws } from "node:assert/strict";
import { encodeUtf8 } from "../base/bytes.ts";
import { loadBrokerConfig } from "./broker/broker_config_load.ts";

const PLACE = "org.apache.kafka.common.config.provider";
const FILES: Record<string, string> = {
  "/run/a.properties": "word=gehe\u00efm $&",
  "/run/word": "${env:WORD}",
};

function load(text: string, ...more: string[]) {
  return loadBrokerConfig({
    overrides: [
      "config.providers=file, dir,env",
      `config.providers.file.class=${PLACE}.FileConfigProvider`,
      `config.providers.dir.class=${PLACE}.DirectoryConfigProvider`,
      "config.providers.dir.param.allowed.paths=/run",
      `config.providers.env.class=${PLACE}.EnvVarConfigProvider`,
      "config.providers.env.param.allowlist.pattern=W.*",
      `ssl.key.password=${text}`,
      ...more,
    ],
    provisions: {
      readFile: (path) => encodeUtf8(FILES[path]),
      env: (name) => name.toLowerCase(),
    },
  });
}

Deno.test("values come from files, folders and the environment, and stay text", () => {
  for (
    const [text, value] of [
      ["${file:/run/a.properties:word}", "gehe\u00efm $&"],
      ["${dir:/run:word}", "${env:WORD}"],
      ["a${env:WORD}b${env:WAY}", "awordbway"],
      ["${vault:a:b}", "${vault:a:b}"],
    ]
  ) {
    const { config, unknown } = load(text);
    equal(config["ssl.key.password"]?.reveal(), value);
    deepEqual(unknown, []);
  }
});

Deno.test("an unresolved reference stops the start, and the error names its setting", () => {
  throws(
    () => load("${file:/run/a.properties:x}"),
    /ssl.key.password: .* has no value/,
  );
  throws(() => load("${env:HOME}"), /has no value/);
  throws(() => load("${dir:/run/../etc:x}"), /allowed.paths/);
  throws(() => load("${dir:/runner:x}"), /allowed.paths/);
  throws(
    () => load("", "config.providers.env.class=a.Vault"),
    /env.class: expected .* got a.Vault/,
  );
});
