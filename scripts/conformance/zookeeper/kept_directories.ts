// Small checked-in directories that releases of Apache ZooKeeper wrote: one archive with
// a folder for each, including the server's tree.
//
//   RELEASE OPTION/version-2/…    as it was left by kill -9
//   RELEASE OPTION/tree.json      [[path, data, access control list, Stat], …]

import { fileURLToPath } from "node:url";
import type { Tree } from "../../harness/ensemble/znode_dump.ts";
import {
  OPTIONS,
  passesThroughKq,
  type Release,
} from "./release_directories.ts";

const ARCHIVE = fileURLToPath(
  new URL(
    "../../../testdata/quorum/releases.tar.gz",
    import.meta.url,
  ),
);

/** One for each file format. */
const KEPT: readonly (readonly [Release, string])[] = [
  ["3.4.14", "no snapshot yet, snapshot.trust.empty"],
  ["3.5.10", "as it comes"],
  ["3.8.4", "snapshot.compression.method=gz"],
  ["3.8.4", "snapshot.compression.method=snappy"],
  ["3.8.4", "closeSessionTxn.enabled=false"],
  ["3.9.4", "as it comes"],
  ["3.9.4", "digest.enabled=false"],
];

/** Regenerates them. @param work An empty directory. */
export async function keepDirectories(work: string): Promise<void> {
  const folders = `${work}/kept`;
  for (const [index, [release, name]] of KEPT.entries()) {
    const option = OPTIONS.find((each) => each.name === name)!;
    const folder = `${folders}/${release} ${name}`;
    await passesThroughKq(
      release,
      option,
      `${work}/${index}`,
      async (directory, tree) => {
        await Deno.mkdir(folder, { recursive: true });
        await run("cp", "-r", `${directory}/data/version-2`, folder);
        await Deno.writeTextFile(`${folder}/tree.json`, textOf(tree));
      },
    );
  }
  const names = KEPT.map((parts) => parts.join(" "));
  const asNobody = ["--owner=0", "--group=0", "--mtime=2026-01-01"];
  await run("tar", "czf", ARCHIVE, ...asNobody, "-C", folders, ...names);
}

function textOf(tree: Tree): string {
  const rows = [...tree].map(([path, { data, acl, stat }]) =>
    JSON.stringify(
      [path, data, acl, stat],
      (_, value) => typeof value === "bigint" ? String(value) : value,
    )
  );
  return `[\n${rows.join(",\n")}\n]\n`;
}

async function run(command: string, ...args: string[]): Promise<void> {
  const { success } = await new Deno.Command(command, { args }).output();
  if (!success) throw new Error(`${command} ${args.join(" ")} has failed`);
}
