// A server must not start, and look protected, if a requested protection is missing.

import { equal, match, throws } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { brokerConfig } from "./broker_config.ts";
import { ConfigError } from "../config_error.ts";
import { coordinatorConfig } from "../coordinator/coordinator_config.ts";
import { loadCoordinatorConfig } from "../coordinator/coordinator_config_load.ts";
import { brokerProtections } from "./missing_protection.ts";
import { defaultValue } from "../table.ts";
import { formatValue } from "../value.ts";

const file = (text: string) => ({
  name: "f",
  bytes: new TextEncoder().encode(text),
});
const broker = (text: string) => loadBrokerConfig({ file: file(text) });
const coordinator = (text: string) =>
  loadCoordinatorConfig({ file: file(text) });

Deno.test("a broker does not start if a setting requests a missing protection", () => {
  const asking = [
    "create.topic.policy.class.name=com.example.Policy",
    "listener.name.inside.sasl.server.callback.handler.class=com.example.Users",
    "principal.builder.class=hush",
    "remote.log.storage.system.enable=true",
    "sasl.server.callback.handler.class=com.example.Users",
    "zookeeper.ssl.crl.enable=true",
  ];
  for (const line of asking) {
    const key = line.slice(0, line.indexOf("="));
    throws(() => broker(`# mine\n${line}`), (error: unknown) => {
      equal(error instanceof ConfigError, true, line);
      const { message } = error as ConfigError;
      match(message, /^f:2 /, line);
      equal(message.slice(4).startsWith(`${key}: `), true, message);
      match(message, /remove the setting, or pass --override /);
      equal(message.includes("hush"), false);
      return true;
    });
  }
});

Deno.test("a broker names all settings that request missing protections, in one line", () => {
  throws(
    () =>
      broker(
        "principal.builder.class=A\nsuper.users=User:a\nzookeeper.ssl.crl.enable=true",
      ),
    /^ConfigError: f:1 principal\.builder\.class: .*; also unsupported: zookeeper\.ssl\.crl\.enable$/,
  );
});

Deno.test("a coordinator does not start if a setting requests a missing protection", () => {
  for (
    const line of [
      "ssl.crl=True",
      "ssl.quorum.ocsp=true",
      "ssl.context.supplier.class=com.example.Keys",
      "authProvider.1=com.example.KerberosProvider",
      "zookeeper.requireClientAuthScheme=sasl",
      "requireClientAuthScheme=sasl\nsessionRequireClientSASLAuth=false",
      "requireClientAuthScheme=x509\nsessionRequireClientSASLAuth=true",
      "audit.enable=true",
    ]
  ) {
    throws(
      () => coordinator(line),
      /^ConfigError: f:1 .*: .*kq.*remove the setting/,
    );
  }
  for (
    const line of [
      "sslQuorum=false",
      "authProvider.1=",
      "skipACL=yes",
      "requireClientAuthScheme=sasl\nsessionRequireClientSASLAuth=true",
    ]
  ) {
    equal(coordinator(line).config.tickTime, 2000);
  }
});

Deno.test("no default requests a missing protection", () => {
  for (const [key, { harmless = [""] }] of Object.entries(brokerProtections)) {
    const row = brokerConfig.row(key);
    equal(row === undefined, false, key);
    const text = formatValue(row!, defaultValue(row!)) ?? "";
    equal([...harmless, ""].includes(text), true, `${key}=${text}`);
  }
  equal(coordinatorConfig.row("audit.enable")!.default, false);
});
