// A private SQL database that lives for one query and spills to temporary files.

/** A value as SQLite stores it. Integers are always bigints. */
export type Cell = null | number | bigint | string | Uint8Array;

/** An aggregate function, also usable over a window frame. */
interface CellAggregate<State> {
  start(): State;
  step(state: State, ...cells: Cell[]): State;
  /** Removes the oldest row of the frame. */
  inverse(state: State, ...cells: Cell[]): State;
  result(state: State): Cell;
}

/** Every call is synchronous and throws `HostError` if SQLite fails. */
export interface ScratchDatabase {
  /** @returns A function that runs the statement and returns its first row, if any. */
  prepare(sql: string): (parameters?: readonly Cell[]) => Cell[] | null;
  defineFunction(name: string, body: (...cells: Cell[]) => Cell): void;
  defineAggregate<State>(name: string, aggregate: CellAggregate<State>): void;
  close(): void;
}
