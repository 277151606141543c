// Makes the members of an export agree on a column's type before any of them writes it to a file.
//
// A member writes its proposal, and then reads all. Of two members that contradict each other, at
// least one sees the other. Whoever sees a contradiction withdraws, and starts again after a random wait.

import { type Host, sleep } from "../../../platform/host/host.ts";
import type { ObjectStore } from "../../../platform/objects/object_store.ts";
import { ExitCode } from "../../cli/exit_code.ts";
import { ExitError } from "../../cli/usage_error.ts";
import { StateFiles } from "../state_files.ts";
import { mergedTable, type Table } from "./columns.ts";

const BACKOFF_MS_MAX = 2000;
const ATTEMPT_COUNT = 60;

export class AgreedTable {
  readonly #files: StateFiles<Table>;
  #agreed = "";

  /** @param known The columns of a file, in case the folder was copied without `.kq/`. */
  constructor(
    private readonly host: Host,
    private readonly store: ObjectStore,
    private readonly retrying: <T>(call: () => Promise<T>) => Promise<T>,
    private known: Table | null,
  ) {
    this.#files = new StateFiles(host, store, "columns");
  }

  /** @param extend Adds columns to those that exist. @returns The same object if nothing has changed. */
  async extend(extend: (table: Table | null) => Table): Promise<Table> {
    const { retrying, host: { clock, random } } = this, files = this.#files;
    for (let attempt = 1;; attempt++) {
      const before = await retrying(() => files.read());
      const table = this.#merged(before.values());
      if (table !== undefined) {
        const proposal = extend(table), text = JSON.stringify(proposal);
        if (text === this.#agreed) return this.known!;
        const name = files.nextName();
        await retrying(() => files.write(name, proposal));
        const after = await retrying(() => files.read());
        const isAgreed = this.#merged([proposal, ...after.values()]) !==
          undefined;
        await retrying(() => files.delete(isAgreed ? before.keys() : [name]));
        if (isAgreed) {
          this.#agreed = text;
          return this.known = proposal;
        }
      } else if (attempt >= ATTEMPT_COUNT) {
        throw new ExitError(
          ExitCode.FAILED,
          `${
            [...before.keys()].join(" and ")
          } in ${this.store.url} disagree on a column, because a run was killed while it added one; delete the newest`,
        );
      }
      await sleep(clock, random() * BACKOFF_MS_MAX);
    }
  }

  /** `undefined` if they contradict each other. */
  #merged(tables: Iterable<Table>): Table | null | undefined {
    let merged = this.known;
    for (const { key, columns } of tables) {
      merged = mergedTable(merged ?? { key, columns: [] }, { key, columns });
      if (merged === null) return undefined;
    }
    return merged;
  }
}
