// Saves the state of a cluster in one archive. No part depends on another, so an outage costs only
// the parts that it affects.

import { packTar } from "modern-tar";
import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { compressGzip } from "../../platform/compress/zlib_codecs.ts";
import { folderOf } from "../../platform/host/paths.ts";
import { replaceFile } from "../../platform/host/replace_file.ts";
import { buildInfo } from "../cli/build_info.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError, UsageError } from "../cli/usage_error.ts";
import { withAdminOf } from "../connection/connect.ts";
import type { ExaminedFile, Outcome } from "../doctor/check.ts";
import { outcomeRow } from "../doctor/report.ts";
import { knownBrokers } from "../events/broker_calls.ts";
import { brokerParts } from "./broker_parts.ts";
import { commandParts } from "./command_parts.ts";
import { nodeParts } from "./node_parts.ts";
import { type Part, partOf } from "./part.ts";
import { withoutSecrets, withoutStrayLines } from "./secrets.ts";
import { summaryOf } from "./summary.ts";

const FOLDER = "kq-bundle";
const FORMAT_VERSION = 1;

export interface BundleSources {
  /** The client settings, and the profile that they came from; `null` without a cluster. */
  readonly cluster: {
    readonly config: Map<string, string>;
    readonly profile: string | undefined;
  } | null;
  /** True also for a configuration that is invalid, or a coordinator's. `file` is a valid broker's. */
  readonly hasFile: boolean;
  readonly file: ExaminedFile | undefined;
  /** Runs doctor's checks. */
  diagnose(hasCluster: boolean): Promise<readonly Outcome[]>;
}

/** @throws {ExitError} If the file exists. */
export async function saveBundle(
  context: CommandContext,
  path: string,
  sources: BundleSources,
): Promise<void> {
  const { clock, disk } = context.host;
  if (disk.stat(path) !== null) {
    throw new ExitError(
      ExitCode.REFUSED,
      `--bundle: ${path} exists; name a new file, such as incident.tar.gz`,
    );
  }
  if (!disk.stat(folderOf(path))?.isDirectory) {
    throw new UsageError(
      `--bundle: the folder ${folderOf(path)} does not exist; create it first`,
    );
  }
  const startedMs = clock.wallMs();
  const parts = await readParts(context, sources);
  const mtime = new Date(startedMs);
  const archive = await packTar(
    Array.from(filesOf(parts, startedMs), ([name, body]) => ({
      header: { name, size: body.length, mode: 0o600, mtime },
      body,
    })),
  );
  await replaceFile(disk, path, compressGzip(archive), "secret");
  for (const { name, problem, isUnsupported } of parts) {
    if (problem === undefined) continue;
    if (isUnsupported) {
      context.note(`note: the bundle lacks ${name}: ${problem}`);
    } else context.incomplete(`${name}: ${problem}`);
  }
  context.note(`saved ${path}; start with ${FOLDER}/summary.txt in it`);
}

async function readParts(
  context: CommandContext,
  { cluster, hasFile, file, diagnose }: BundleSources,
): Promise<Part[]> {
  const doctor = (hasCluster: boolean): Promise<Part> =>
    partOf(
      "doctor",
      async () => ({
        content: (await diagnose(hasCluster)).map((each) =>
          findingOf(each, file?.unknown ?? [])
        ),
      }),
    );
  const local = file === undefined ? [] : nodeParts(file);
  if (cluster === null) {
    const problem =
      "only this machine was examined; add --bootstrap-server for the cluster";
    return [await doctor(false), ...local, {
      name: "cluster",
      problem,
      isUnsupported: true,
    }];
  }
  // The commands get the resolved settings, because a client file may be a pipe, which can be read only once.
  const connection = [
    ...Array.from(cluster.config, ([key, value]) => `-X${key}=${value}`),
    ...cluster.profile === undefined ? [] : [`--profile=${cluster.profile}`],
  ];
  return await withAdminOf(context, cluster.config, async (admin) => {
    let brokerIds: number[] = [];
    const reached = await partOf("cluster", async () => {
      const { online, offline } = await knownBrokers(admin.cluster);
      brokerIds = online;
      return {
        problem: offline.length === 0
          ? undefined
          : `offline brokers: ${offline.join(", ")}`,
      };
    });
    if (brokerIds.length === 0 && reached.problem !== undefined) {
      if (hasFile) return [await doctor(false), ...local, reached];
      const problem =
        `${reached.problem}; to save the last events of a node that is down, run this command there with its configuration file: kq doctor server.properties --bundle FILE`;
      return [{ ...reached, problem }];
    }
    const brokers = brokerParts(admin, brokerIds);
    const [findings, commands, { parts }] = await Promise.all([
      doctor(true),
      commandParts(context, connection, brokers.then(({ isKq }) => isKq)),
      brokers,
    ]);
    const offline = reached.problem === undefined
      ? []
      : [{ ...reached, name: "settings and metrics" }];
    return [findings, ...commands, ...parts, ...offline, ...local];
  });
}

function findingOf(outcome: Outcome, unknown: readonly string[]): Outcome {
  return outcomeRow(
    outcome,
    (text) =>
      outcome.check === "keys" ? withoutStrayLines(text, unknown) : text,
  );
}

function filesOf(
  parts: readonly Part[],
  timeMs: number,
): Map<string, Uint8Array> {
  const json = (value: unknown): string =>
    `${JSON.stringify(value, withoutSecrets, 1)}\n`;
  const time = new Date(timeMs).toISOString();
  const { version, commit } = buildInfo();
  const texts = {
    "summary.txt": summaryOf(`Saved by kq ${version} at ${time}`, parts),
    "manifest.json": json({
      formatVersion: FORMAT_VERSION,
      time,
      kq: { version, commit },
      parts: parts.map(({ name, content, problem = null, notes = [] }) => ({
        name,
        isSaved: content !== undefined,
        problem,
        notes,
      })),
    }),
    ...Object.fromEntries(
      parts.filter(({ content }) => content !== undefined)
        .map(({ name, content }) => [`${name}.json`, json(content)]),
    ),
  };
  return new Map(
    Object.entries(texts).map((
      [name, text],
    ) => [`${FOLDER}/${name}`, encodeUtf8(text)]),
  );
}
