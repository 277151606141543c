import { deepEqual, throws } from "node:assert/strict";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";
import { readBrokerConfig } from "../../platform/config/broker/release_defaults.ts";
import { simHost } from "../../testing/sim/host.ts";
import { retiredBrokerFolders } from "./retired_brokers.ts";

const SEGMENT = "00000000000000000000.log";
const DELETED = `broker.10001/t-0.${"a".repeat(32)}-delete`;

/** What broker 1 finds with these files in its log directory. */
function retired(files: readonly string[], count = 1): string[] {
  const { disk } = simHost(1).host;
  for (const path of files.map((file) => `/data/${file}`)) {
    disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
    writeFileUnsynced(disk, path, new Uint8Array(1));
  }
  const texts = new Map([
    ["broker.id", "1"],
    ["log.dirs", "/data"],
    ["brokers.per.machine", String(count)],
  ]);
  return retiredBrokerFolders(disk, readBrokerConfig(texts));
}

Deno.test("a broker with a log, also in its trash, cannot be left out", () => {
  for (
    const files of [
      [`broker.10001/t-0/${SEGMENT}`],
      [`${DELETED}/${SEGMENT}`, `${DELETED}/kq-retired`],
      [`${DELETED.replace("-delete", "-stray")}/${SEGMENT}`],
    ]
  ) {
    throws(() => retired(files), /would not start broker 10001.*Set it to 2/);
    deepEqual(retired(files, 2), []);
  }
});

Deno.test("only the folders of this machine's former brokers are removed", () => {
  deepEqual(
    retired([
      `${DELETED}/${SEGMENT}`,
      "broker.2/notes.txt",
      `broker.3/${SEGMENT}`,
      "broker.10002/notes.txt",
    ]),
    ["/data/broker.10001"],
  );
});
