// kq's commands and client library on each release of Apache Kafka that it works
// with: one server after the other.

import { isOlder } from "../../harness/brokers/release_order.ts";
import {
  type Release,
  releases,
  SHORT_RUN,
  startRelease,
} from "../../harness/brokers/release_server.ts";
import { abortRows } from "./release_aborts.ts";
import { accessRows } from "./release_access.ts";
import { applicationRows } from "./release_applications.ts";
import { type ReleaseCell, releaseCell } from "./release_cells.ts";
import { clusterRows } from "./release_cluster.ts";
import { CommandScene } from "./release_commands.ts";
import { diagnosisRows } from "./release_diagnosis.ts";
import { libraryRows } from "./release_library.ts";
import { mirrorRows } from "./release_mirror.ts";
import { commandRows, type ReleaseRow } from "./release_rows.ts";
import { surveyRows } from "./release_surveys.ts";

/** This part's name for `--client`. */
export const RELEASES = "releases";

/** In the order in which they run. */
export const releaseRows: readonly ReleaseRow[] = [
  ...commandRows,
  ...clusterRows,
  ...diagnosisRows,
  ...surveyRows,
  ...accessRows,
  ...applicationRows,
  ...mirrorRows,
  ...abortRows,
  ...libraryRows,
];

/** Runs every row on every release, or on an old and a new one. */
export async function runReleases(options: {
  readonly work: string;
  readonly isQuick: boolean;
  readonly progress: (text: string) => void;
}): Promise<ReleaseCell[]> {
  const cells: ReleaseCell[] = [];
  const asked = (Deno.env.get("KQ_RELEASES")?.split(",")) ??
    (options.isQuick ? SHORT_RUN : releases.map(({ name }) => name));
  for (const name of asked) {
    const release = releases.find((each) => each.name === name);
    if (release === undefined) {
      const names = releases.map((each) => each.name).join(", ");
      throw new Error(
        `KQ_RELEASES: unknown release ${name}; choose from ${names}`,
      );
    }
    options.progress(`== kq on ${release.name}`);
    const work = `${options.work}/${release.name}`;
    await Deno.mkdir(work, { recursive: true });
    cells.push(...await runRelease(release, work, options.progress));
  }
  return cells;
}

async function runRelease(
  release: Release,
  work: string,
  progress: (text: string) => void,
): Promise<ReleaseCell[]> {
  const server = await startRelease(release, work);
  if (server === null) {
    const reason = "it takes Java and Maven";
    const missing = { feature: "everything", run: () => Promise.resolve() };
    const cell = releaseCell(missing, release.name, null);
    return [{ ...cell, outcome: "skip", reason }];
  }
  const cells: ReleaseCell[] = [];
  try {
    const scene = new CommandScene({ ...server, work });
    for (const row of releaseRows) {
      if (row.asksZookeeper && scene.zookeeper === null) continue;
      if (isOlder(release.name, row.notBefore ?? "0")) continue;
      const cell = releaseCell(row, release.name, await failure(row, scene));
      if (cell.outcome === "fail") {
        progress(`  fail ${cell.feature}: ${cell.reason}`);
      }
      cells.push(cell);
    }
  } finally {
    await server.stop();
  }
  return cells;
}

async function failure(
  row: ReleaseRow,
  scene: CommandScene,
): Promise<Error | null> {
  try {
    await row.run(scene);
    return null;
  } catch (error) {
    return error as Error;
  }
}
