// Reads metadata logs that Apache Kafka 3.3.2, 3.9.1 and 4.4.0 wrote during two turns of
// scripts/conformance/kraft/RoundTrip.java, and logs that are torn or corrupt.

import { deepStrictEqual, ok, strictEqual, throws } from "node:assert/strict";
import { gunzipSync } from "node:zlib";
import { concatBytes } from "../../platform/base/bytes.ts";
import { writeFileUnsynced } from "../../platform/host/replace_file.ts";
import {
  batchBaseOffset,
  batchSize,
  encodeBatch,
} from "../../platform/record/record_batch.ts";
import {
  configRecord,
  featureRecord,
  FIRST_SEGMENT,
  metadataSegment,
  ordersCluster,
} from "../../testing/fixtures/kraft_data.ts";
import { simHost } from "../../testing/sim/host.ts";
import { readTar } from "../../testing/tar.ts";
import { readMetadataLog } from "./read_log.ts";
import {
  encodeSnapshotFile,
  parseSnapshotName,
  snapshotName,
} from "./snapshot_file.ts";
import { folderOf } from "../../platform/host/paths.ts";

const KAFKA_FILES = readTar(gunzipSync(Deno.readFileSync(
  new URL("../../../testdata/kraft/metadata-logs.tar.gz", import.meta.url),
)));

/** @param files By name in the metadata folder. */
function read(files: Record<string, Uint8Array>) {
  const { disk } = simHost(1).host;
  for (const [name, bytes] of Object.entries(files)) {
    const path = name === "bootstrap.checkpoint"
      ? `/data/${name}`
      : `/data/__cluster_metadata-0/${name}`;
    disk.makeDirectory(folderOf(path));
    writeFileUnsynced(disk, path, bytes);
  }
  return readMetadataLog(disk, "/data");
}

function filesOf(release: string): Record<string, Uint8Array> {
  return Object.fromEntries(
    KAFKA_FILES.filter(({ path }) => path.startsWith(release))
      .map(({ path, bytes }) => [path.split("/").at(-1)!, bytes]),
  );
}

for (
  const [release, level] of [["3.3", 7], ["3.9", 21], ["4.4", 33]] as const
) {
  Deno.test(`reads the metadata of Kafka ${release}`, () => {
    const { image } = read(filesOf(release));
    strictEqual(image.features.get("metadata.version"), level);
    deepStrictEqual(
      [...image.topics.values()].map(({ name, partitions }) =>
        `${name}:${partitions.length}`
      ).sort(),
      [
        "__consumer_offsets:5",
        "__transaction_state:5",
        "doomed-2:1",
        "orders-1:4",
        "orders-2:3",
      ],
    );
    strictEqual(image.config(2, "doomed-1"), undefined);
    strictEqual(image.config(2, "orders-1")!.get("segment.ms"), "86400002");
    const users = level === 7 ? 0 : 2;
    deepStrictEqual(
      [image.acls, image.quotas, image.credentials, image.tokens].map((each) =>
        each.size
      ),
      [5, 6, users, users],
    );
    strictEqual(image.nextProducerId, 1000);
    for (const { partitions } of image.topics.values()) {
      ok(
        partitions.every((each) => each.leader === -1 && each.leaderEpoch >= 1),
      );
    }
  });

  Deno.test(`replaying the log of Kafka ${release} matches its snapshots`, () => {
    const { [FIRST_SEGMENT]: log, ...snapshots } = filesOf(release);
    for (const [name, bytes] of Object.entries(snapshots)) {
      const { endOffset } = parseSnapshotName(name)!;
      if (endOffset === 0) continue;
      let at = 0;
      while (batchBaseOffset(log, at) < endOffset) at += batchSize(log, at);
      deepStrictEqual(
        read({ [FIRST_SEGMENT]: log.subarray(0, at) }),
        read({ [name]: bytes }),
      );
    }
  });
}

const CLUSTER = ordersCluster([1]);
const snapshotOf = (records = CLUSTER) =>
  encodeSnapshotFile({ epoch: 1, timestampMs: 0, voters: null, records });

Deno.test("a torn last batch is ignored, and other corruption is an error", () => {
  const log = metadataSegment(CLUSTER);
  for (
    const tail of [
      log.subarray(0, 30),
      log.subarray(0, 70),
      new Uint8Array(500),
    ]
  ) {
    const { position } = read({ [FIRST_SEGMENT]: concatBytes([log, tail]) });
    deepStrictEqual(position, { epoch: 1, endOffset: CLUSTER.length });
  }
  for (const at of [8, 11, 16, 70]) {
    const corrupt = log.slice();
    corrupt[at] ^= 0x40;
    throws(() => read({ [FIRST_SEGMENT]: corrupt }), /corrupt batch at byte 0/);
  }
  const later = metadataSegment(CLUSTER, { baseOffset: 50 });
  throws(
    () => read({ [FIRST_SEGMENT]: log, "00000000000000000050.log": later }),
    /continues at offset 50, but .* end at 8/,
  );
  const name = snapshotName({ epoch: 1, endOffset: 9 });
  const snapshot = snapshotOf();
  throws(() => read({ [name]: snapshot.subarray(0, -1) }), /corrupt batch/);
  throws(
    () => read({ [name]: snapshot.subarray(0, batchSize(snapshot)) }),
    /no footer/,
  );
});

Deno.test("an unknown record is an error, unless a newer metadata.version explains it", () => {
  const unknown = (...value: number[]) =>
    encodeBatch({
      records: [{ timestampMs: 1, key: null, value: Uint8Array.from(value) }],
      baseOffset: 1,
    });
  const after = (level: number, batch: Uint8Array) =>
    read({
      [FIRST_SEGMENT]: concatBytes([
        metadataSegment([featureRecord("metadata.version", level)]),
        batch,
      ]),
    });
  throws(
    () => after(33, unknown(1, 99, 0, 0)),
    /unknown metadata record type 99/,
  );
  throws(() => after(33, unknown(1, 3, 3, 0)), /version 3 of PartitionRecord/);
  strictEqual(
    after(34, unknown(1, 99, 0, 0)).image.features.get("metadata.version"),
    34,
  );
});

Deno.test("only the records of ended transactions count", () => {
  const set = (key: string) => configRecord(4, "", key, "1");
  const begin = { kind: "beginTransaction", data: {} } as const;
  const { image } = read({
    [FIRST_SEGMENT]: metadataSegment([
      ...CLUSTER,
      begin,
      set("aborted"),
      { kind: "abortTransaction", data: {} },
      begin,
      set("ended"),
      { kind: "endTransaction", data: {} },
      begin,
      set("open"),
    ]),
  });
  deepStrictEqual([...image.config(4, "")!.keys()], ["ended"]);
});

Deno.test("bootstrap records count only until the log has its own", () => {
  const log = metadataSegment([featureRecord("metadata.version", 21)]);
  for (
    const name of [
      "bootstrap.checkpoint",
      snapshotName({ epoch: 0, endOffset: 0 }),
    ]
  ) {
    const formatted = read({ [name]: snapshotOf() });
    strictEqual(formatted.position.endOffset, 0);
    strictEqual(formatted.image.credentials.size, 1);
    const started = read({ [name]: snapshotOf(), [FIRST_SEGMENT]: log });
    strictEqual(started.image.credentials.size, 0);
  }
});
