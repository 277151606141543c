// Walks the table of ports: nothing listens without a row, and every row is guarded.

import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import {
  checkPort,
  type PortName,
  type PortRow,
  PORTS,
} from "../../core/platform/config/ports.ts";
import { siteViolation } from "../../core/platform/http/site_guard.ts";

const ROOT = new URL("../../", import.meta.url);
const read = (path: string) => Deno.readTextFileSync(new URL(path, ROOT));

function sources(folder: string): string[] {
  return [...Deno.readDirSync(new URL(folder, ROOT))].flatMap((
    { name, isDirectory },
  ) =>
    isDirectory
      ? sources(`${folder}${name}/`)
      : /(?<!_test|_bench)\.ts$/.test(name)
      ? [folder + name]
      : []
  );
}

/** These implement or wrap listening, or only probe for a free port. */
const PLUMBING =
  /^core\/(platform\/(host|http)|testing)\/|\/(secured_net|tunneled_host|keep_alive|free_ports)\.ts$/;
const LISTENS = /\bnet\.listen\(|\b(startHttpServer|serveHttp)\(/;
const files = [...sources("core/"), ...sources("commands/")].filter((path) =>
  !PLUMBING.test(path)
);
const rows = Object.entries<PortRow>(PORTS);

Deno.test("every file that listens has a row in the table of ports", () => {
  const listed = rows.flatMap(([, row]) => row.openedIn);
  deepEqual(
    files.filter((path) => LISTENS.test(read(path)) && !listed.includes(path)),
    [],
  );
});

Deno.test("every port is checked, and security.strict rejects an open one", () => {
  const checks = files.map(read).filter((text) =>
    /\b(checkPort|checkedListeners)\(/.test(text)
  )
    .join();
  for (const [name, { checkedIn }] of rows) {
    if (checkedIn !== undefined) {
      match(read(checkedIn), /ConfigError/);
      continue;
    }
    ok(checks.split(`"${name}"`).length > 2, `${name} is never checked`);
    const use = { host: "", port: 1, authentication: "none" } as const;
    match(checkPort(name as PortName, use, false)!, /open to the network/);
    throws(() => checkPort(name as PortName, use, true), /security.strict/);
    throws(() =>
      checkPort(name as PortName, { ...use, host: "127.example.com" }, true)
    );
    equal(checkPort(name as PortName, { ...use, host: "::1" }, true), null);
  }
});

Deno.test("Host and Origin checks reject requests from other sites", () => {
  const cases: [
    listensOn: string,
    path: string,
    headers: Record<string, string>,
    isServed: boolean,
  ][] = [
    ["127.0.0.1", "/", { host: "localhost:1" }, true],
    ["127.0.0.1", "/", {
      host: "own.example:1",
      origin: "http://own.example:1",
    }, true],
    ["127.0.0.1", "/", {
      host: "other.example",
      origin: "http://other.example",
    }, false],
    [
      "127.0.0.1",
      "/",
      { host: "localhost", origin: "http://other.example" },
      false,
    ],
    [
      "127.0.0.1",
      "/",
      { host: "localhost", "sec-fetch-site": "cross-site" },
      false,
    ],
    ["127.0.0.1", "/metrics", { host: "service" }, false],
    ["127.0.0.1", "/readyz", { host: "other.example" }, true],
    ["0.0.0.0", "/", { host: "service:8088" }, true],
    ["0.0.0.0", "/", { host: "other.example" }, false],
    ["0.0.0.0", "/metrics", { host: "other.example" }, true],
  ];
  for (const [host, path, headers, isServed] of cases) {
    const violation = siteViolation(
      { method: "GET", path, header: (name) => headers[name] ?? null },
      { host, names: ["own.example"], usesTls: false },
    );
    equal(violation === null, isServed, JSON.stringify([host, path, headers]));
  }
});
