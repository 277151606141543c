// An offset and its metadata stay together.

import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import {
  type MirrorWorld,
  type SimSite,
  testBothWays,
  withSites,
} from "../../core/testing/fixtures/mirror_world.ts";
import { decodeUtf8 } from "../../core/platform/base/bytes.ts";
import { readWhole } from "../../core/platform/host/replace_file.ts";

const METADATA = '=a,"b"\n';

function commit(
  site: SimSite,
  group: string,
  metadata: string,
): Promise<unknown> {
  return site.kq(
    `offset import - ${group} --execute`,
    `topic,partition,offset,metadata-base64\nt,0,1,${btoa(metadata)}\n`,
  );
}

async function metadataOf(site: SimSite, group: string): Promise<string> {
  return JSON.parse((await site.kq(`offset list ${group} -o ndjson`))[0])
    .metadata;
}

function withGroup(
  test: (site: SimSite, world: MirrorWorld) => Promise<void>,
): Promise<void> {
  return withSites({}, async (world) => {
    const { a } = world;
    await a.write("t", ["one", "two"]);
    await commit(a, "g", METADATA);
    await test(a, world);
  });
}

Deno.test("an export has the metadata on request, and otherwise warns", () =>
  withGroup(async (site) => {
    const plain = await site.attempt("offset export g");
    equal(plain.stdout, "t,0,1\n");
    match(plain.stderr, /warning: g: .*--with-metadata/);
    const listed = await site.attempt("offset list g -o csv");
    match(
      (await site.attempt("offset import -", listed.stdout)).stderr,
      /--with-metadata/,
    );
    for (const groups of ["g", "--all-groups"]) {
      const { stdout, stderr } = await site.attempt(
        `offset export ${groups} --with-metadata`,
      );
      equal(stderr, "");
      await site.kq("group delete g --yes");
      await site.kq("offset import - g --execute", stdout);
      equal(await metadataOf(site, "g"), METADATA);
    }
    await commit(site, "g", "");
    doesNotMatch((await site.attempt("offset export g")).stderr, /metadata/);
  }));

Deno.test("only an unchanged offset keeps its metadata, and not in a reset of an application", () =>
  withGroup(async (site) => {
    for (
      const [line, stdin, expected] of [
        ["offset import - g", "t,0,1", METADATA],
        ["offset reset g --all-topics --to-current", "", METADATA],
        ["offset import - g", "t,0,0", ""],
        ["streams reset g --to-current", "", ""],
        ["streams reset g --from-file -", "t,0,1", ""],
        [
          "streams reset g --from-file -",
          "topic,partition,offset,metadata-base64\nt,0,0,bm90ZQ==",
          "note",
        ],
      ]
    ) {
      await commit(site, "g", METADATA);
      await site.kq(`${line} --execute`, stdin);
      equal(await metadataOf(site, "g"), expected, line);
    }
  }));

Deno.test("a copy has the metadata, and its undo removes it", () =>
  withGroup(async (site, { user: { host } }) => {
    await commit(site, "h", "");
    await site.kq("offset copy --from g --to h --execute --undo-file /undo");
    equal(await metadataOf(site, "h"), METADATA);
    match(
      decodeUtf8(readWhole(host.disk, "/undo")!),
      /metadata-base64.*t,0,1,\W/s,
    );
    await commit(site, "h", "");
    equal(await metadataOf(site, "h"), "");
  }));

Deno.test("streams reset rejects a file that goes beyond --input-topics, and warns of one that lacks a topic", () =>
  withGroup(async (site) => {
    await site.write("u", ["one"]);
    const reset = "streams reset g --from-file - --execute --input-topics";
    equal((await site.attempt(`${reset} u`, "t,0,0")).exitCode, 2);
    deepEqual(await site.kq("offset export g"), ["t,0,1"]);
    const partial = await site.attempt(`${reset} t,u`, "t,0,0");
    equal(partial.exitCode, 0);
    match(partial.stderr, /warning: .* keep their offsets: u$/m);
    deepEqual(await site.kq("offset export g"), ["t,0,0"]);
    await site.kq(`${reset} t`, "t,0,0");
  }));

Deno.test("streams reset accepts an export that has a repartition topic, also after it has deleted that topic", () =>
  withGroup(async (site) => {
    await site.write("g-totals-repartition", ["one"]);
    await site.kq(
      "offset reset g --topic t --topic g-totals-repartition --to-earliest --execute",
    );
    const saved = await site.kq("offset export g");
    equal(saved.length, 2);
    for (const flags of [" --input-topics t", " --input-topics t", ""]) {
      await site.kq("offset reset g --all-topics --to-latest --execute");
      await site.kq(
        `streams reset g --from-file - --execute${flags}`,
        saved.join("\n"),
      );
      deepEqual(await site.kq("offset export g"), ["t,0,0"]);
    }
    const onlyDeleted = await site.attempt(
      "streams reset g --from-file - --execute",
      "g-totals-repartition,0,0",
    );
    equal(onlyDeleted.exitCode, 4);
  }));

testBothWays(
  "failover and failback copy metadata that changed without its offset",
  {},
  async (world) => {
    const { a, b } = world;
    await a.write("t", ["one"]);
    await commit(a, "g", "first");
    const mirror = world.start();
    await world.until(async () =>
      (await b.attempt("offset export g")).stdout === "t,0,1\n"
    );
    await mirror.stop();
    await commit(a, "g", "second");
    await world.mirror("promote --yes");
    const promoted = await metadataOf(b, "g");
    await commit(b, "g", "third");
    await world.mirror("return --yes");
    deepEqual([promoted, await metadataOf(a, "g")], ["second", "third"]);
  },
);
