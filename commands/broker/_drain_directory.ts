// `kq broker drain --log-dir`: cordons one log directory, and moves its replicas to the broker's others.

import type { Admin } from "../../core/client/admin.ts";
import {
  type ConfigChange,
  type ConfigEntry,
  ConfigResourceType,
  ConfigSource,
  type LogDirDescription,
} from "../../core/client/admin/types.ts";
import { partitionKey } from "../../core/client/metadata.ts";
import { CORDONED_KEY } from "../../core/platform/config/broker/cordoned_directories.ts";
import { requireAlterCluster } from "../../core/tools/access/permissions.ts";
import { type ChangeFlags, runChange } from "../../core/tools/change/change.ts";
import { joinUndos } from "../../core/tools/change/undo.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { formatBytes } from "../../core/tools/cli/expressions/rate_expression.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  configUndo,
  settingsOf,
} from "../../core/tools/configs/config_undo.ts";
import { acceptsReplicas } from "../../core/tools/reassignment/cordoned_brokers.ts";
import {
  readReserve,
  spareBytes,
} from "../../core/tools/reassignment/disk_space.ts";
import {
  checkedPlan,
  paceOf,
  runMoves,
} from "../../core/tools/reassignment/execute.ts";
import type { Reassignment } from "../../core/tools/reassignment/reassignment_file.ts";
import { reassignmentUndo } from "../../core/tools/reassignment/reassignment_undo.ts";
import { readPlacement } from "../../core/tools/reassignment/placement.ts";
import { DIRECTORY_RATE_KEY } from "../../core/replication/controller/reassignment/decide_throttle.ts";
import type { PlanFlags } from "./_plan.ts";
import { errorsOf } from "../../core/tools/change/effects.ts";
import { normalPath } from "../../core/platform/host/paths.ts";

/** A broker's log directories, and the one to empty. */
interface Disks {
  readonly brokerId: number;
  readonly source: LogDirDescription;
  readonly others: readonly LogDirDescription[];
}

interface DirectoryMove extends Reassignment {
  readonly path: string;
  readonly sizeBytes: number;
}

/** @returns The exit code. */
export async function drainDirectory(
  context: CommandContext,
  admin: Admin,
  { brokerId, path }: { readonly brokerId: number; readonly path: string },
  flags: PlanFlags & ChangeFlags & { readonly throttle?: string },
): Promise<number> {
  const disks = await readDisks(admin, brokerId, path);
  const plan = await planMoves(admin, disks);
  const wanted = await checkedPlan(admin, plan, {
    isAdditional: false,
    isForced: false,
  });
  const resource = { type: ConfigResourceType.broker, name: `${brokerId}` };
  const [{ entries, error }] = await admin.describeConfigs([resource]);
  if (error !== null) throw error;
  const settings = new Map(entries.map(({ name, value }) => [name, value]));
  const changes = cordonChanges(settings, disks.source);
  const unthrottle = `kq config unset broker ${brokerId} ${DIRECTORY_RATE_KEY}`;
  await requireAlterCluster(admin);
  return await runChange(context, admin, flags, {
    undo: async () =>
      joinUndos([
        await configUndo(admin, [resource], changes),
        await reassignmentUndo(
          admin,
          plan.map((move) => ({
            ...move,
            from: move.replicas,
            to: move.replicas,
          })),
          {
            ...paceOf({ concurrency: flags.concurrency }),
            "replica-alter-log-dirs-throttle": flags.throttle,
          },
        ),
      ]),
    run: async (isDryRun, effects) => {
      if (changes.length > 0) {
        const [{ error }] = await effects.track(
          [settingsOf(resource)],
          () =>
            admin.incrementalAlterConfigs([{
              resource,
              changes,
            }], { validateOnly: isDryRun }),
          errorsOf,
        );
        if (error !== null) throw error;
      }
      if (isDryRun) {
        await printRows(context.out, flags.output, {
          columns: ["topic", "partition", "directory", "sizeBytes"].map((
            field,
          ) => ({ field })),
          nameField: "topic",
          rows: plan.map(({ topic, partition, path, sizeBytes }) => ({
            topic,
            partition,
            directory: path,
            sizeBytes,
          })),
        });
        return ExitCode.DONE;
      }
      if (wanted.length > 0) {
        const exitCode = await runMoves(context, admin, wanted, {
          ...flags,
          effects,
          bytesPerSecond: null,
          directoryBytesPerSecond: flags.rate,
          isDetached: flags.detach,
          unthrottle,
        });
        if (exitCode !== ExitCode.DONE || flags.detach) return exitCode;
      } else if (entries.some(isDirectoryThrottle)) {
        context.note(
          `warning: broker ${brokerId} has a throttle between its log directories; if an earlier run left it, ${unthrottle} removes it`,
        );
      }
      return reportResult(
        context,
        await readDisks(admin, brokerId, path),
        settings,
      );
    },
  });
}

function isDirectoryThrottle({ name, source }: ConfigEntry): boolean {
  return name === DIRECTORY_RATE_KEY && source === ConfigSource.dynamicBroker;
}

/** @throws {ExitError} If the directory does not exist, or is offline. */
async function readDisks(
  admin: Admin,
  brokerId: number,
  path: string,
): Promise<Disks> {
  if (
    !(await admin.describeCluster()).nodes.some(({ id }) => id === brokerId)
  ) {
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `broker ${brokerId} is not running (see kq broker list)`,
    );
  }
  const [{ error, directories }] = await admin.describeLogDirs({
    brokers: [brokerId],
  });
  if (error !== null) throw error;
  const source = directories.find((each) =>
    normalPath(each.path) === normalPath(path)
  );
  if (source === undefined) {
    throw new ExitError(
      ExitCode.NOT_FOUND,
      `broker ${brokerId} has no log directory ${path}; it has ${
        directories.map((each) => each.path).join(", ")
      }`,
    );
  }
  if (source.error !== null) {
    throw new ExitError(
      ExitCode.FAILED,
      `${path} of broker ${brokerId} is offline, so its replicas cannot be read: replace the disk, and restart the broker`,
    );
  }
  return {
    brokerId,
    source,
    others: directories.filter((each) => each !== source),
  };
}

/** The largest replicas go first, each to the directory with the most free space. A move in progress continues. */
async function planMoves(
  admin: Admin,
  { brokerId, source, others }: Disks,
): Promise<DirectoryMove[]> {
  const [{ partitions }, reserveBytes] = await Promise.all([
    readPlacement(admin),
    readReserve(admin, brokerId),
  ]);
  const placed = new Map(
    partitions.map((each) => [partitionKey(each), each.replicas]),
  );
  const targets = others.filter(acceptsReplicas).map((directory) => ({
    path: directory.path,
    freeBytes: spareBytes(directory, reserveBytes),
    keys: new Set(directory.replicas.map(partitionKey)),
  }));
  const reject = (reason: string): ExitError =>
    new ExitError(
      ExitCode.FAILED,
      `broker ${brokerId} has no other log directory ${reason}: add a disk, or drain the whole broker; nothing was changed`,
    );
  if (targets.length === 0) throw reject("that accepts replicas");
  return source.replicas.toSorted((a, b) => b.sizeBytes - a.sizeBytes).flatMap(
    ({ topic, partition, sizeBytes }) => {
      const key = partitionKey({ topic, partition });
      const replicas = placed.get(key);
      if (!replicas?.includes(brokerId)) return [];
      const begun = targets.find(({ keys }) => keys.has(key));
      const target = begun ??
        targets.sort((a, b) =>
          b.freeBytes - a.freeBytes || a.keys.size - b.keys.size
        )[0];
      if (begun === undefined && sizeBytes > target.freeBytes) {
        throw reject(`with space for ${key} (${formatBytes(sizeBytes)})`);
      }
      target.freeBytes -= sizeBytes;
      target.keys.add(key);
      const { path } = target;
      return [{
        topic,
        partition,
        sizeBytes,
        replicas,
        path,
        logDirs: replicas.map((id) => id === brokerId ? path : null),
      }];
    },
  );
}

/** None if the broker lacks the setting. An append would lose the entries of the broker's file. */
function cordonChanges(
  settings: ReadonlyMap<string, string | null>,
  { path, isCordoned }: LogDirDescription,
): ConfigChange[] {
  if (isCordoned || !settings.has(CORDONED_KEY)) return [];
  const value = [settings.get(CORDONED_KEY), path].filter(Boolean).join();
  return [{ name: CORDONED_KEY, operation: "set", value }];
}

function reportResult(
  context: CommandContext,
  { brokerId, source }: Disks,
  settings: ReadonlyMap<string, string | null>,
): number {
  const name = `${source.path} of broker ${brokerId}`;
  if (source.replicas.length > 0) {
    context.fail(
      `${name} still has ${
        nameList(source.replicas.map(partitionKey))
      }: run the command again`,
    );
    return ExitCode.FAILED;
  }
  context.note(
    `${name}: no replicas left; ` +
      (source.isCordoned
        ? `${CORDONED_KEY} keeps new ones out`
        : "this broker may still place new replicas there"),
  );
  const metadataPath = settings.get("metadata.log.dir") ||
    settings.get("log.dirs")?.split(",")[0].trim();
  if (
    !settings.get("zookeeper.connect") &&
    normalPath(metadataPath ?? "") === normalPath(source.path)
  ) {
    context.note(
      `warning: ${source.path} is also this node's metadata directory, which a drain does not move: before you remove it, stop the node and copy its coordinator folder, if any, to the first of the other log directories, and point metadata.log.dir there if it is set`,
    );
  }
  return ExitCode.DONE;
}
