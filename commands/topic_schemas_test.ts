// A restore or a mirror of single topics compares their schemas with the target's registry.

import { doesNotMatch, equal, match } from "node:assert/strict";
import { encodeUtf8 } from "../core/platform/base/bytes.ts";
import { writeFileUnsynced } from "../core/platform/host/replace_file.ts";
import {
  type MirrorWorld,
  withSites,
} from "../core/testing/fixtures/mirror_world.ts";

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
