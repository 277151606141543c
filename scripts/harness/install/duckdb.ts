// The pinned DuckDB.

import { pythonWith } from "./install.ts";

/** A Python that can import `duckdb`. @throws {UnavailableError} */
export function duckdbPython(): Promise<string> {
  return pythonWith("duckdb-2.0.1", ["duckdb==2.0.1"]);
}
