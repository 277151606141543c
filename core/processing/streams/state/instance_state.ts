// The directory of one running instance: its identity, and the states of its tasks.
//
//   STATE_DIR/APPLICATION/kq/N/instance.db    the instance's id; open while it runs
//   STATE_DIR/APPLICATION/kq/N/0_1.db         the state of a task: see task_state.ts
//   STATE_DIR/APPLICATION/kq/N/global.db      the global tables
//
// Several instances on one machine each take the first free N. Files that Apache Kafka
// Streams keeps next to `kq` are left alone.

import { quoted } from "../../../platform/base/command_call.ts";
import {
  decodeUtf8,
  encodeBase64Url,
  encodeUtf8,
} from "../../../platform/base/bytes.ts";
import type { Database, Databases } from "../../../platform/host/database.ts";
import { HostError } from "../../../platform/host/host.ts";
import type { TaskName } from "../runtime/task_name.ts";
import type { StorePlan } from "../topology/plan.ts";
import { marksOf } from "./state_marks.ts";
import { PendingWrites, TaskState } from "./task_state.ts";

const INSTANCES_MAX = 1000;
const TASK_FILE = /^(\d+_\d+)\.db$/;
const TABLE = "instance";
const ID = encodeUtf8("id");
const APPLICATION = encodeUtf8("application");
const PROGRAM = encodeUtf8("program");
const ID_BYTES = 16;

type StateName = TaskName | "global";

export interface InstanceStateParts {
  readonly databases: Databases;
  /** `state.dir`. */
  readonly directory: string;
  readonly applicationId: string;
  readonly onWarning: (message: string) => void;
  readonly randomBytes: (count: number) => Uint8Array;
}

export class InstanceState {
  /** 16 bytes, as base64url; the same after a restart. */
  readonly id: string;
  readonly directory: string;
  readonly #databases: Databases;
  readonly #parts: InstanceStateParts;
  readonly #pendingWrites = new PendingWrites();
  readonly #own: Database;

  /** @throws {HostError} If there is no place for it. */
  constructor(parts: InstanceStateParts) {
    const { databases, directory, applicationId, randomBytes } = parts;
    this.#parts = parts;
    this.#databases = databases;
    const folder = `${directory}/${applicationId}/kq`;
    [this.directory, this.#own] = firstFree(
      databases,
      folder,
      applicationId,
    );
    const known = this.#own.get(TABLE, ID);
    this.id = known === null
      ? encodeBase64Url(randomBytes(ID_BYTES))
      : decodeUtf8(known);
    this.#own.write(TABLE, [
      [ID, encodeUtf8(this.id)],
      [APPLICATION, encodeUtf8(applicationId)],
    ]);
    this.#own.commit();
    if (databases.isReadByAll?.(folder)) {
      parts.onWarning(readableStateWarning(folder));
    }
  }

  /** The tasks that have state here. */
  tasks(): TaskName[] {
    return this.#databases.list(this.directory)
      .flatMap((name) => TASK_FILE.exec(name)?.[1] as TaskName ?? []);
  }

  /**
   * Opens the state of a task. One that cannot be read is set aside and recreated: it may
   * hold a store without a changelog.
   */
  open(task: StateName): TaskState {
    const path = `${this.directory}/${task}.db`;
    try {
      return new TaskState(this.#databases.open(path), this.#pendingWrites);
    } catch (error) {
      if (!(error instanceof HostError) || error.kind !== "io") throw error;
      const kept = this.setAside(task);
      this.#parts.onWarning(
        `${error.message}; it is recreated, and the old file is kept as ${kept}`,
      );
      return new TaskState(this.#databases.open(path), this.#pendingWrites);
    }
  }

  /**
   * As `open`, for the stores that a program has: one of another format, application or
   * layout is recreated.
   *
   * @throws {HostError} If that would lose a store without a changelog.
   */
  openFor(task: StateName, stores: readonly StorePlan[]): TaskState {
    const state = this.open(task);
    const misfit = state.mark(marksOf(this.#parts.applicationId, stores));
    if (misfit === null) return state;
    state.close();
    const problem = `${this.directory}/${task}.db does not fit: ${misfit}`;
    const only = stores.find(({ isPersistent, changelog }) =>
      isPersistent && changelog === null
    );
    if (only !== undefined && task !== "global") {
      throw new HostError(
        "other",
        `${problem}, and store ${only.name} has no changelog; delete the file ` +
          "to begin without it, or give another state.dir",
      );
    }
    this.#parts.onWarning(`${problem}; it is recreated`);
    this.remove(task);
    return this.openFor(task, stores);
  }

  /** Empties the state of a task, which is not open, after an erasure. It warns of what it must keep. */
  dropErased(
    task: StateName,
    erasureCount: number,
    stores: readonly StorePlan[],
  ): void {
    const unlogged = stores.filter(({ changelog }) => changelog === null);
    const state = this.open(task);
    try {
      for (
        const store of state.dropErased(
          erasureCount,
          unlogged.map(({ name }) => name),
        )
      ) {
        this.#parts.onWarning(
          `Records of task ${task} were erased, but its store ${store} has no changelog and keeps its entries: delete them in the program`,
        );
      }
    } finally {
      state.close();
    }
    for (const name of this.#databases.list(this.directory)) {
      if (!name.startsWith(`${task}.set-aside-`)) continue;
      this.#parts.onWarning(
        `Records of task ${task} were erased, but ${this.directory}/${name} may still have them: delete that file`,
      );
    }
  }

  /** Records which program runs here. @returns Whether a different one ran before. */
  noteProgram(program: string): boolean {
    const known = this.#own.get(TABLE, PROGRAM);
    if (known !== null && decodeUtf8(known) === program) return false;
    this.#own.write(TABLE, [[PROGRAM, encodeUtf8(program)]]);
    this.#own.commit();
    return known !== null;
  }

  /**
   * Renames the state file of a task, which is not open, so that it is neither used nor
   * cleaned up.
   *
   * @returns Its new path.
   */
  setAside(task: StateName): string {
    const taken = this.#databases.list(this.directory);
    for (let i = 1;; i++) {
      const name = `${task}.set-aside-${i}.db`;
      if (taken.includes(name)) continue;
      const path = `${this.directory}/${name}`;
      this.#databases.rename(`${this.directory}/${task}.db`, path);
      return path;
    }
  }

  /** Deletes the state of a task, which is not open. */
  remove(task: StateName): void {
    this.#databases.remove(`${this.directory}/${task}.db`);
  }

  close(): void {
    this.#own.close();
  }
}

/** For a folder that kq 1.0.0 has created with the mode 755. */
export function readableStateWarning(folder: string): string {
  return `all users of this machine can read the state in ${folder}; run chmod o-rwx ${
    quoted(folder)
  }`;
}

/** Deletes the state of an application's instances, except those that are running. */
export function removeInstanceStates(
  databases: Databases,
  directory: string,
  applicationId: string,
): void {
  for (let i = 1; i <= INSTANCES_MAX; i++) {
    const place = `${directory}/${applicationId}/kq/${i}`;
    const names = databases.list(place);
    if (names.length === 0) continue;
    try {
      const own = databases.open(`${place}/instance.db`);
      const isForeign = isOfNamesake(own, applicationId);
      own.close();
      if (isForeign) continue;
    } catch (error) {
      if (error instanceof HostError && error.kind === "locked") continue;
      throw error;
    }
    for (const name of names) databases.remove(`${place}/${name}`);
  }
}

function firstFree(
  databases: Databases,
  directory: string,
  applicationId: string,
): [directory: string, own: Database] {
  for (let i = 1;; i++) {
    const place = `${directory}/${i}`;
    try {
      const own = databases.open(`${place}/instance.db`);
      if (!isOfNamesake(own, applicationId)) return [place, own];
      own.close();
    } catch (error) {
      const isTaken = error instanceof HostError && error.kind === "locked";
      if (isTaken && i < INSTANCES_MAX) continue;
      throw new HostError(
        "io",
        `${(error as Error).message}; give a state.dir that can be written, ` +
          "or delete what is corrupt there",
        { cause: error },
      );
    }
  }
}

/** On a file system that ignores case, `Orders` and `orders` share a directory. */
function isOfNamesake(own: Database, applicationId: string): boolean {
  const known = own.get(TABLE, APPLICATION);
  const owner = known === null ? applicationId : decodeUtf8(known);
  return owner !== applicationId &&
    owner.toLowerCase() === applicationId.toLowerCase();
}
