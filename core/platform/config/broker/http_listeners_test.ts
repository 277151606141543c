import { deepStrictEqual, throws } from "node:assert/strict";
import { loadBrokerConfig } from "./broker_config_load.ts";
import { httpListeners } from "./http_listeners.ts";

const parse = (text: string, isOpen = false) =>
  httpListeners(
    loadBrokerConfig({
      overrides: [`http.listeners=${text}`, `http.metrics.open=${isOpen}`],
    }).config,
  );

Deno.test("http.listeners accepts local addresses, and others only on explicit request", () => {
  deepStrictEqual(parse(""), []);
  deepStrictEqual(parse("127.0.0.1:9404, [::1]:0"), [
    { host: "127.0.0.1", port: 9404, kind: "local" },
    { host: "::1", port: 0, kind: "local" },
  ]);
  for (const text of ["0.0.0.0:9404", "broker-1:9404", "127.example:9404"]) {
    throws(() => parse(text), /other machines .*http.metrics.open/);
    deepStrictEqual(parse(text, true).length, 1);
  }
  throws(() => parse("https://0.0.0.0:9404"), /the broker has no users/);
  deepStrictEqual(
    parse("https://[::]:1,http://b:2", true).map(({ kind }) => kind),
    ["https", "open"],
  );
  for (const text of ["9404", "localhost", "localhost:99999", "a b:1"]) {
    throws(
      () => parse(text),
      /http.listeners: expected a comma-separated list of HOST:PORT/,
    );
  }
});
