import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import * as fc from "fast-check";
import { systemHost } from "../host/system_host.ts";
import {
  ODD_TEXT,
  smallTable,
  textAt,
} from "../../testing/fixtures/monitor_fixture.ts";
import { jolokiaRoute } from "./jolokia.ts";
import { quoted } from "./object_name.ts";

const route = jolokiaRoute(smallTable(), systemHost.clock);
const get = async (path: string) =>
  JSON.parse(await textAt(route, `/jolokia${path}`));
const post = async (sent: unknown) =>
  JSON.parse(await textAt(route, "/jolokia/read", JSON.stringify(sent)));

const MEMORY = "java.lang:type=Memory";
const sizeOf = (topic: string) => `kafka.log:name=Size,topic=${topic},type=Log`;

Deno.test("Jolokia by GET", async () => {
  const odd = encodeURIComponent(sizeOf(quoted(ODD_TEXT)).replace("/", "!/"));
  const values = {
    [`/read/${sizeOf("bb")}/Value`]: 2,
    [`/read/${sizeOf("bb")}`]: { Value: 2 },
    [`/read/${odd}/Value`]: ODD_TEXT.length,
    [`?p=/read/${MEMORY}/Heap/used`]: 2,
    [`/read/${MEMORY}/Heap,Pending/Pending`]: 0,
    "/read/*:*/Pending": { [MEMORY]: { Pending: 0 } },
    "/read/*:*/Heap/*/*/max": { [MEMORY]: { Heap: 4 } },
    "/search/*:topic=b*,*": [sizeOf("bb")],
    "/search/none:*": [],
    "/list?maxDepth=1": { "kafka.log": 1, "java.lang": 1 },
    "/list/java.lang/type=Memory/attr/Pending": {
      type: "int",
      desc: "Pending",
      rw: false,
    },
  };
  for (const [path, value] of Object.entries(values)) {
    deepEqual((await get(path)).value, value, path);
  }
  equal((await get("")).value.protocol, "7.2");
  equal(Object.keys((await get("/list")).value["kafka.log"]).length, 3);
});

Deno.test("each request of a list is echoed, with its own status", async () => {
  const cases = [
    [200, { type: "READ", mbean: MEMORY, attribute: ["Pending"] }],
    [404, { type: "read", mbean: "none:*" }],
    [404, { type: "read", mbean: MEMORY, attribute: "toString" }],
    [404, { type: "read", mbean: MEMORY, path: "__proto__" }],
    [400, { type: "read", mbean: "*:*", attribute: "Colour" }],
    [400, { type: "read", mbean: "no name" }],
    [400, null],
    [403, { type: "exec", mbean: MEMORY, operation: "gc" }],
    [403, { type: "write", mbean: MEMORY }],
    [403, { type: "read", mbean: MEMORY, target: { url: "elsewhere" } }],
  ];
  const responses: { status: number; request: unknown }[] = await post(
    cases.map(([, sent]) => sent),
  );
  deepEqual(responses.map(({ status, request }) => [status, request]), cases);
});

Deno.test("an invalid Jolokia request is rejected, never an internal error", async () => {
  await rejects(get("/read/%ff"), { status: 400 });
  for (const body of ["", "{", "[".repeat(100_000) + "]".repeat(100_000)]) {
    await rejects(textAt(route, "/jolokia", body), { status: 400 });
  }
  const any = fc.oneof(
    fc.jsonValue(),
    fc.constantFrom(undefined, "*:*", "*", MEMORY, "Heap"),
  );
  const type = fc.constantFrom("read", "list", "search");
  await fc.assert(fc.property(
    fc.record({
      type,
      mbean: any,
      attribute: any,
      path: any,
      config: fc.record({ maxDepth: any }),
    }),
    async (sent) => ok([200, 400, 404].includes((await post(sent)).status)),
  ));
});
