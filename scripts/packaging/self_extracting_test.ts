import { match, rejects, strictEqual } from "node:assert/strict";
import { writeSelfExtracting } from "./self_extracting.ts";

// A stand-in for Deno, which prints the program's text and its own arguments.
const STAND_IN = `#!/bin/sh
for last; do :; done
while [ "\${1##*/}" != kq.js ]; do shift; done
cat "$1"
shift
echo "$*"
`;

async function made(): Promise<string> {
  const directory = await Deno.makeTempDir();
  await Deno.mkdir(`${directory}/payload`);
  await Deno.writeTextFile(`${directory}/payload/deno`, STAND_IN, {
    mode: 0o755,
  });
  await Deno.writeTextFile(`${directory}/payload/kq.js`, "program\n");
  await Deno.writeTextFile(`${directory}/payload/kq.modules`, "modules\n");
  await writeSelfExtracting(`${directory}/kq`, `${directory}/payload`);
  return directory;
}

async function run(directory: string, args: string[]) {
  const { code, stdout, stderr } = await new Deno.Command(`${directory}/kq`, {
    args,
    env: { KQ_CACHE: `${directory}/cache` },
    stdout: "piped",
    stderr: "piped",
  }).output();
  const decoder = new TextDecoder();
  return {
    code,
    stdout: decoder.decode(stdout),
    stderr: decoder.decode(stderr),
  };
}

Deno.test("a self-extracting file unpacks once, also when many start at once", async () => {
  const directory = await made();
  try {
    const starts = Array.from(
      { length: 12 },
      (_, i) => run(directory, ["broker", String(i)]),
    );
    for (const [i, result] of (await Promise.all(starts)).entries()) {
      strictEqual(result.stderr, "");
      strictEqual(result.stdout, `program\nbroker ${i}\n`);
      strictEqual(result.code, 0);
    }
    const left = [...Deno.readDirSync(`${directory}/cache`)];
    strictEqual(left.length, 1, "only the unpacked program stays");
    const inside = [...Deno.readDirSync(`${directory}/cache/${left[0].name}`)];
    strictEqual(
      inside.map(({ name }) => name).sort().join(" "),
      "checked deno kq.js kq.modules",
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("a self-extracting file reports the cache directory that it cannot create", async () => {
  const directory = await made();
  try {
    await Deno.writeTextFile(`${directory}/cache`, "a file in its place");
    const { code, stderr } = await run(directory, []);
    strictEqual(code, 1);
    strictEqual(
      stderr.trim().split("\n").at(-1),
      `kq: cannot create the cache ${directory}/cache; name a writable one in KQ_CACHE`,
    );
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("writeSelfExtracting() rejects a directory without the program", async () => {
  const directory = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${directory}/deno`, STAND_IN);
    await rejects(writeSelfExtracting(`${directory}/kq`, directory), /kq\.js/);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

/** Runs a test on an executable that has unpacked itself into `home`. */
async function withCache(
  test: (directory: string, home: string) => Promise<void>,
): Promise<void> {
  const directory = await made();
  try {
    await run(directory, []);
    const [{ name }] = Deno.readDirSync(`${directory}/cache`);
    await test(directory, `${directory}/cache/${name}`);
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
}

Deno.test("a self-extracting file repairs missing, empty and truncated files in its cache", () =>
  withCache(async (directory, home) => {
    for (const name of ["deno", "kq.js", "kq.modules"]) {
      const path = `${home}/${name}`;
      const text = Deno.readTextFileSync(path);
      for (const sizeBytes of [null, 0, 3]) {
        await (sizeBytes === null
          ? Deno.remove(path)
          : Deno.truncate(path, sizeBytes));
        strictEqual((await run(directory, ["a"])).stdout, "program\na\n");
        strictEqual(Deno.readTextFileSync(path), text);
      }
    }
  }));

Deno.test("a self-extracting file does not run another user's cache", {
  ignore: Deno.uid() !== 0,
}, () =>
  withCache(async (directory, home) => {
    for (const folder of [home, `${directory}/cache`]) {
      await Deno.chown(folder, 54321, null);
      const { code, stderr } = await run(directory, []);
      strictEqual(code, 1);
      match(stderr, /belongs to another user/);
      await Deno.chown(folder, 0, null);
    }
  }));

Deno.test("a truncated self-extracting file fails", () =>
  withCache(async (directory, home) => {
    await Deno.remove(home, { recursive: true });
    await Deno.truncate(
      `${directory}/kq`,
      Deno.statSync(`${directory}/kq`).size - 4,
    );
    const { code, stderr } = await run(directory, []);
    strictEqual(code, 1);
    match(stderr, /^kq: .* is incomplete or corrupt; copy it again\s*$/);
  }));

Deno.test("a self-extracting file does not follow a link in its cache", () =>
  withCache(async (directory, home) => {
    await Deno.rename(home, `${directory}/elsewhere`);
    await Deno.symlink(`${directory}/elsewhere`, home);
    const { code, stderr } = await run(directory, []);
    strictEqual(code, 1);
    match(stderr, /is a link/);
  }));

Deno.test("a slow first start keeps the files that a faster one is running", () =>
  withCache(async (directory, home) => {
    const { ino } = Deno.statSync(`${home}/deno`);
    await Deno.rename(home, `${directory}/faster`);
    // The faster start finishes while this one waits for the disk.
    await Deno.writeTextFile(
      `${directory}/sync`,
      `#!/bin/sh\nmv "${directory}"/faster/* "${home}"\n`,
      { mode: 0o755 },
    );
    const { code } = await new Deno.Command(`${directory}/kq`, {
      env: {
        KQ_CACHE: `${directory}/cache`,
        PATH: `${directory}:${Deno.env.get("PATH")}`,
      },
    }).output();
    strictEqual(code, 0);
    strictEqual(Deno.statSync(`${home}/deno`).ino, ino);
  }));
