import { deepStrictEqual, match } from "node:assert/strict";
import { unknownClientSettings } from "./unknown_settings.ts";

Deno.test("a group setting is not taken for a misspelled client setting", () => {
  const config = { "share.isolation.level": "read_committed" };
  match(unknownClientSettings(config).join(), /set it on the group/);
});

Deno.test("security settings without security.protocol are reported", () => {
  for (const key of ["sasl.username", "ssl.ca.location"]) {
    const config = { "bootstrap.servers": "a:1", [key]: "a" };
    match(unknownClientSettings(config).join(), /use PLAINTEXT/);
    deepStrictEqual(
      unknownClientSettings({ ...config, "security.protocol": "SASL_SSL" }),
      [],
    );
  }
  deepStrictEqual(unknownClientSettings({ "ssl.ca.location": "a" }), []);
});
