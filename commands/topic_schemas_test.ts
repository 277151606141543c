// A restore or a mirror of single topics compares their schemas with the target's registry.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../core/platform/base/bytes.ts";
import { writeFileUnsynced } from "../core/platform/host/replace_file.ts";
import {
  type MirrorWorld,
  withSites,
} from "../core/testing/fixtures/mirror_world.ts";
import { CommandCluster } from "../core/testing/scenarios/commands/world.ts";
import type { Connection, Host } from "../core/platform/host/host.ts";

const LACKS = /orders: .* lacks schema id 1, .* _schemas too/;
const DIFFERS = /orders: .* gives schema id 1 another meaning/;

/** On cluster a, `orders` has a subject, `copied` has only its id, and `plain` has text. */
function withSchemas(
  test: (world: MirrorWorld) => Promise<void>,
): Promise<void> {
  return withSites({ keys: ["topics=orders,copied,plain"] }, async (world) => {
    for (const name of ["id", "item"]) {
      const schema = {
        type: "record",
        name: "R",
        fields: [{ name, type: "long" }],
      };
      writeFileUnsynced(
        world.user.host.disk,
        `/${name}.avsc`,
        encodeUtf8(JSON.stringify(schema)),
      );
    }
    await world.a.write("orders", ['{"id":7}'], "--schema /id.avsc");
    await world.a.write("copied", ['{"id":7}'], "--schema-id 1");
    await world.a.write("plain", ["text"]);
    await test(world);
  });
}

Deno.test("a restore names the schemas that the target lacks or reads differently", () =>
  withSchemas(async (world) => {
    const { a, b } = world;
    const notes = async (flags: string, site = b) => {
      const { exitCode, stderr } = await site.attempt(
        `backup restore --dry-run --from ${flags}`,
      );
      equal(exitCode, 0, stderr);
      return stderr;
    };
    await a.kq("backup create --to /b");
    await world.sleep(20_000);
    await a.kq("backup create --to /b");
    match(await notes("/b -t orders"), LACKS);
    match(await notes("/b -t orders --until -10s"), LACKS);
    match(await notes("/b -t copied"), /copied: .* lacks schema id 1/);
    for (const flags of ["/b", "/b -t plain", "/b -t orders -t _schemas"]) {
      doesNotMatch(await notes(flags), /schema/);
    }
    doesNotMatch(await notes("/b -t orders --prefix old-", a), /schema/);
    await b.kq("schema register stock-value /item.avsc");
    match(await notes("/b -t orders"), DIFFERS);
    await a.kq("backup create --to /part -t orders -t plain --new-location");
    match(
      await notes("/part"),
      /orders: .* schema id 1, but the backup has no schemas/,
    );
    doesNotMatch(await notes("/part -t plain"), /schema/);
  }));

Deno.test("a mirror, its check and its promotion name such schemas too", () =>
  withSchemas(async (world) => {
    const mirror = world.start();
    await mirror.says(LACKS);
    await mirror.says(/copied: .* lacks schema id 1/);
    await world.caughtUp();
    doesNotMatch(mirror.process.stderr, /plain: .*schema/);
    await world.b.kq("schema register stock-value /item.avsc");
    match((await world.mirror("check")).stderr, DIFFERS);
    match((await world.mirror("promote --topic orders --yes")).stderr, DIFFERS);
  }));

Deno.test("a mirror does not warn if the target has the same schema under the id", () =>
  withSchemas(async (world) => {
    await world.b.kq("schema register other-value /id.avsc");
    const mirror = world.start();
    await world.caughtUp();
    await world.sleep(5000);
    doesNotMatch(
      mirror.process.stderr + (await world.mirror("check")).stderr,
      /schema id|cannot check/,
    );
  }));

const WEST = "-b west:9092 -X security.protocol=PLAINTEXT";

Deno.test("a copy names the command that moves the schemas, and that command works", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.startMirrorTarget();
    await cluster.kq("schema register t-value - --type AVRO", '"int"');
    await cluster.kq("topic create t");
    await cluster.kq("produce t --encode value", "7\n");
    const target = "--to-bootstrap-server west:9092";
    const { exitCode, stderr } = await cluster.attempt(
      `topic copy t t ${target}`,
    );
    equal(exitCode, 2);
    await cluster.kq(
      `${/: kq (topic copy .*), with/.exec(stderr)![1]} ${target}`,
    );
    await cluster.kq(`topic copy t t ${target} --require-checks`);
    equal(
      await cluster.kq(`consume t --until-end --decode value ${WEST}`),
      "7\n",
    );
  }));

Deno.test("a copy and a mirror compare the registries that the client settings name", () =>
  CommandCluster.run(async (cluster) => {
    await cluster.startMirrorTarget();
    const { host } = cluster.terminal;
    await serveSchema(host, 8081, '"int"');
    await serveSchema(host, 8082, '"long"');
    await serveSchema(host, 8083, null);
    const url = (port: number) => `schema.registry.url=http://user:${port}`;
    await cluster.kq(`produce t --encode value ${WEST} -X ${url(8081)}`, "7\n");
    const copy = (from: number | null, to: number, flags: string) => {
      cluster.writeFile(`/${to}`, `bootstrap.servers=b1:9092\n${url(to)}`);
      return cluster.attempt(
        `topic copy t copy ${WEST}${
          from ? ` -X ${url(from)}` : ""
        } --to-command-config /${to} ${flags}`,
      );
    };
    const different = /gives schema id 1 another meaning/;
    for (
      const [from, to, flags, code, message] of [
        [8081, 8082, "--require-checks", 2, different],
        [
          8081,
          1,
          "--require-checks",
          1,
          /could not check the schemas: .*user:1[^]*nothing was changed/,
        ],
        [
          null,
          8082,
          "--dry-run",
          0,
          /could not check the schemas of t: .* schema id 1, .*schema.registry.url/,
        ],
        [8081, 8081, "--dry-run --require-checks", 0, /^dry run: would create/],
        [8081, 8083, "--dry-run", 0, /could not check the schemas: .* 401/],
        [8081, 8082, "-o json", 2, different],
        [8081, 8082, "--yes", 0, different],
      ] as const
    ) {
      const { exitCode, stderr } = await copy(from, to, flags);
      match(stderr, message);
      equal(exitCode, code, stderr);
    }
    await cluster.kq(`topic delete t --yes ${WEST}`);
    await cluster.kq("topic create t");
    const stopMirror = cluster.startInBackground(
      `mirror start --topics t --set east.${url(8081)} --set west.${url(8082)}`,
    );
    await cluster.sleep(10_000);
    match((await stopMirror()).stderr, different);
  }));

/** A registry whose subject `t-value` has this schema, with the id 1. With `null`, it denies every request. */
async function serveSchema(
  { net }: Host,
  port: number,
  schema: string | null,
): Promise<void> {
  const respond = (path: string): [status: number, body: unknown] => {
    if (schema === null) {
      return [401, { error_code: 401, message: "Unauthorized" }];
    }
    if (path === "/subjects/t-value/versions") return [200, [1]];
    return /^\/(schemas\/ids\/1|subjects\/t-value\/versions\/)/.test(path)
      ? [200, { subject: "t-value", version: 1, id: 1, schema }]
      : [404, { error_code: 40401, message: "Not found" }];
  };
  const serve = async (client: Connection): Promise<void> => {
    const bytes = new Uint8Array(4096);
    const request = decodeUtf8(bytes.subarray(0, (await client.read(bytes))!));
    const [status, body] = respond(request.split(" ")[1]);
    const text = JSON.stringify(body);
    await client.write(
      encodeUtf8(
        `HTTP/1.1 ${status} \r\ncontent-length: ${text.length}\r\n\r\n${text}`,
      ),
    );
    client.close();
  };
  await net.listen({ host: "user", port }, (client) => void serve(client));
}
