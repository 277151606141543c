// The undo of a reassignment: a plan with the earlier replicas, in their order and log directories.

import type { CallFlags } from "../../platform/base/command_call.ts";
import type { Admin } from "../../client/admin.ts";
import { partitionKey, type TopicPartition } from "../../client/metadata.ts";
import { ifAvailable } from "../topics/replica_status.ts";
import { cannotRestore, joinUndos, type Undo, undoBy } from "../change/undo.ts";
import { replicasOf } from "./move_effects.ts";

/** A partition's replicas before and after a change. */
interface ReplicaChange extends TopicPartition {
  readonly from: readonly number[];
  readonly to: readonly number[];
  /** The log directories that the change names, in the order of `to`. */
  readonly logDirs?: readonly (string | null)[];
}

/** @param flags For `kq reassign execute`, such as the throttle of the change. */
export async function reassignmentUndo(
  admin: Admin,
  moves: readonly ReplicaChange[],
  flags: CallFlags = {},
): Promise<Undo> {
  if (moves.length === 0) return undoBy();
  const [{ nodes }, paths] = await Promise.all([
    admin.describeCluster(),
    currentDirectories(admin, moves),
  ]);
  return byPartition(
    moves,
    (moves) => movesUndo(moves, { nodes, paths, flags }),
  );
}

/** An undo that can be limited to the partitions whose change has started. */
export function byPartition<T extends TopicPartition>(
  moves: readonly T[],
  undoFor: (moves: readonly T[]) => Undo,
): Undo {
  return {
    ...undoFor(moves),
    partFor: (subjects) =>
      undoFor(moves.filter((move) => subjects.has(replicasOf(move)))),
  };
}

function movesUndo(moves: readonly ReplicaChange[], { nodes, paths, flags }: {
  readonly nodes: readonly { readonly id: number }[];
  readonly paths: ReadonlyMap<string, string>;
  readonly flags: CallFlags;
}): Undo {
  if (moves.length === 0) return undoBy();
  const lines = moves.map(({ topic, partition, from, to, logDirs }) => {
    // A replica that the change leaves alone stays wherever it is by then.
    const directories = from.map((id) =>
      to.includes(id) && !logDirs?.[to.indexOf(id)]
        ? "any"
        : paths.get(`${id} ${partitionKey({ topic, partition })}`) ?? "any"
    );
    return JSON.stringify({
      topic,
      partition,
      replicas: from,
      log_dirs: directories.some((path) => path !== "any")
        ? directories
        : undefined,
    });
  });
  const offline = moves.flatMap(({ from, to }) =>
    from.filter((id) =>
      !to.includes(id) && !nodes.some((node) => node.id === id)
    )
  );
  return joinUndos([
    undoBy({
      command: "reassign execute",
      args: ["-"],
      flags: {
        ...flags,
        // The change may still be in progress, or may have added replicas to reach min.insync.replicas.
        additional: true,
        "skip-missing": true,
        force: moves.some(({ from, to }) => from.length < to.length),
      },
      input: planText(lines),
    }),
    ...offline.map((id) =>
      cannotRestore(`the replicas while broker ${id} is offline`)
    ),
  ]);
}

/** The undo of a change of preferred leaders. It keeps replicas that were added or moved meanwhile. */
export function orderUndo(moves: readonly ReplicaChange[]): Undo {
  if (moves.length === 0) return undoBy();
  return undoBy({
    command: "reassign execute",
    args: ["-"],
    flags: { additional: true, "skip-missing": true, "order-only": true },
    input: planText(
      moves.map(({ topic, partition, from }) =>
        JSON.stringify({ topic, partition, replicas: from })
      ),
    ),
  });
}

function planText(lines: readonly string[]): string {
  return `{"partitions":[\n${lines.join(",\n")}]}`;
}

/** The log directory of each replica whose broker has several, by broker id and `partitionKey`. */
async function currentDirectories(
  admin: Admin,
  partitions: readonly TopicPartition[],
): Promise<Map<string, string>> {
  const paths = new Map<string, string>();
  for (
    const { brokerId, directories } of await ifAvailable(
      admin.describeLogDirs({ partitions }),
    )
  ) {
    for (
      const { path, replicas } of directories.length > 1 ? directories : []
    ) {
      for (const each of replicas) {
        if (!each.isFuture) {
          paths.set(`${brokerId} ${partitionKey(each)}`, path);
        }
      }
    }
  }
  return paths;
}
