// kq backup create and restore beside a plain upload and download of the same bytes to the
// same MinIO: see scripts/bench.
//
// One kq broker holds records of 1,000 bytes in six partitions. The plain upload reads its
// segment files and sends objects of 8 MiB with the runtime's HTTP client, three at a time,
// as the backup does; the plain download writes them to files. Times include kq's start.
// CPU time and peak memory are the command's own. KQ_BENCH_GB lists the sizes (1,10).
//
// short: KQ_BENCH_GB=0.1 scripts/bench backup

import { mapConcurrently } from "../../core/platform/base/concurrency.ts";
import { MIB } from "../../core/platform/base/units.ts";
import { freePorts } from "../../core/testing/free_ports.ts";
import { pause } from "../../core/testing/wait_until.ts";
import { startKq } from "../harness/brokers/single_broker.ts";
import { type ObjectServer, startMinio } from "../harness/object_servers.ts";
import { cpuSeconds, memoryMb } from "../harness/probe.ts";
import { ManagedProcess } from "../harness/process.ts";

const SIZES_GB = (Deno.env.get("KQ_BENCH_GB") ?? "1,10").split(",").map(Number);
const OBJECT_BYTES = 8 * MIB;
const REQUESTS_AT_ONCE = 3;
const PARTITIONS = 6;

const kq = Deno.args[0] ?? "dist/kq";

interface Measured {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly peakMb: number | null;
}

async function measureKq(
  work: string,
  env: Record<string, string>,
  words: readonly string[],
): Promise<Measured> {
  const log = `${work}/command.log`, startMs = performance.now();
  const process = new ManagedProcess(
    [kq, ...words],
    { out: log, err: log },
    env,
  );
  let cpu = 0, peakMb = 0;
  while (!process.hasEnded) {
    try {
      cpu = cpuSeconds(process.pid);
      peakMb = Math.max(peakMb, memoryMb(process.pid, "VmHWM"));
    } catch {
      // It has just exited.
    }
    await Promise.race([pause(50), process.finished]);
  }
  if (await process.finished !== 0) {
    throw new Error(await Deno.readTextFile(log));
  }
  return {
    seconds: (performance.now() - startMs) / 1000,
    cpuSeconds: cpu,
    peakMb,
  };
}

async function measurePlain(run: () => Promise<unknown>): Promise<Measured> {
  const [startMs, startCpu] = [performance.now(), cpuSeconds(Deno.pid)];
  await run();
  return {
    seconds: (performance.now() - startMs) / 1000,
    cpuSeconds: cpuSeconds(Deno.pid) - startCpu,
    peakMb: null,
  };
}

/** The segment files of the topic, in pieces of one object each. */
function piecesIn(directory: string) {
  const folders = Array.from(
    { length: PARTITIONS },
    (_, n) => `${directory}/bench-${n}`,
  );
  return folders.flatMap((folder) =>
    [...Deno.readDirSync(folder)].filter(({ name }) => name.endsWith(".log"))
      .flatMap(({ name }) => {
        const path = `${folder}/${name}`, { size } = Deno.statSync(path);
        return Array.from(
          { length: Math.ceil(size / OBJECT_BYTES) },
          (_, n) => ({
            path,
            position: n * OBJECT_BYTES,
            sizeBytes: Math.min(OBJECT_BYTES, size - n * OBJECT_BYTES),
          }),
        );
      })
  );
}

async function plainTransfers(minio: ObjectServer, work: string, data: string) {
  const pieces = [...piecesIn(data).entries()];
  const request = async (
    method: string,
    index: number,
    body?: Uint8Array<ArrayBuffer>,
  ) => {
    const response = await minio.fetch(method, `plain/${index}`, body);
    if (!response.ok) throw new Error(`${method}: ${await response.text()}`);
    return await response.bytes();
  };
  const upload = await measurePlain(() =>
    mapConcurrently(pieces, REQUESTS_AT_ONCE, async ([index, piece]) => {
      using file = await Deno.open(piece.path);
      await file.seek(piece.position, Deno.SeekMode.Start);
      const bytes = new Uint8Array(piece.sizeBytes);
      for (let at = 0; at < bytes.length;) {
        at += (await file.read(bytes.subarray(at)))!;
      }
      await request("PUT", index, bytes);
    })
  );
  await Deno.mkdir(`${work}/plain`);
  const download = await measurePlain(() =>
    mapConcurrently(
      pieces,
      REQUESTS_AT_ONCE,
      async ([index]) =>
        await Deno.writeFile(
          `${work}/plain/${index}`,
          await request("GET", index),
        ),
    )
  );
  await Deno.remove(`${work}/plain`, { recursive: true });
  await mapConcurrently(
    pieces,
    REQUESTS_AT_ONCE,
    ([index]) => request("DELETE", index),
  );
  const sizeBytes = pieces.reduce(
    (total, [, each]) => total + each.sizeBytes,
    0,
  );
  return { upload, download, sizeBytes };
}

async function measureSize(work: string, sizeGb: number): Promise<void> {
  await using minio = await startMinio(work);
  const broker = await startKq({
    work,
    port: freePorts(),
    command: kq,
    settings: { "log.trash.retention.ms": "0" },
  });
  const env = { ...minio.env, KQ_BOOTSTRAP_SERVER: `127.0.0.1:${broker.port}` };
  const run = (line: string) =>
    measureKq(work, env, `${line} --timeout 2m`.split(" "));
  const store = await minio.open("");
  const listAll = () => Array.fromAsync(store.list(""));
  try {
    await run(`topic create bench -p ${PARTITIONS}`);
    await run(
      `perf produce bench -n ${
        Math.round(sizeGb * 1e6)
      } -s 1000 -X batch.size=131072 -X linger.ms=20`,
    );
    const { upload, download, sizeBytes } = await plainTransfers(
      minio,
      work,
      broker.dataDirectory,
    );
    const print = (step: string, own: Measured, plain?: Measured) =>
      console.log(
        `| ${sizeGb} GB | ${step} | ${
          (sizeBytes / 1e6 / own.seconds).toFixed(0)
        } | ${plain ? (plain.seconds / own.seconds).toFixed(2) : ""} | ${
          own.cpuSeconds.toFixed(1)
        } | ${own.peakMb?.toFixed(0) ?? ""} |`,
      );
    print("plain upload", upload);
    print("plain download", download);
    await Deno.writeTextFile(`${work}/key`, crypto.randomUUID());
    for (
      const [name, key] of [["", ""], [
        ", encrypted",
        ` --key-file ${work}/key`,
      ]]
    ) {
      const location = minio.url("backup") + key;
      print(
        `backup${name}`,
        await run(`backup create --to ${location} --new-location`),
        upload,
      );
      const first = new Set((await listAll()).map(({ key }) => key));
      await run(`backup create --to ${location}`);
      const added = (await listAll()).filter(({ key }) => !first.has(key));
      const objects = added.map(({ key, sizeBytes }) =>
        `${key.split("/")[1]}/, ${sizeBytes} bytes`
      );
      console.log(
        `| ${sizeGb} GB | second backup${name}: ${
          objects.join("; ")
        } | | | | |`,
      );
      await run("topic delete bench --yes");
      print(
        `restore${name}`,
        await run(`backup restore --from ${location}`),
        download,
      );
      await mapConcurrently(
        await listAll(),
        REQUESTS_AT_ONCE,
        ({ key }) => store.delete(key),
      );
    }
  } finally {
    store.close();
    await broker.stop();
  }
}

console.log("| size | step | MB/s | of plain | CPU s | peak MB |");
console.log("| --- | --- | ---: | ---: | ---: | ---: |");
for (const sizeGb of SIZES_GB) {
  const work = await Deno.makeTempDir({ prefix: "kq-bench-" });
  await measureSize(work, sizeGb).finally(() =>
    Deno.remove(work, { recursive: true })
  );
}
