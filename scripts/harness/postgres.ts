// Starts PostgreSQL from conda-forge on loopback, with the user `shop` and no password.

import { dirname } from "node:path/posix";
import { condaTool } from "./install/install.ts";
import { timed } from "./probe.ts";
import { ManagedProcess } from "./process.ts";

export interface Postgres {
  readonly process: ManagedProcess;
  /** The folder of `psql`. */
  readonly bin: string;
  /** Runs a statement, and returns its rows. */
  sql(text: string): Promise<string>;
}

/** @throws {UnavailableError} If it cannot be installed. */
export async function startPostgres(
  work: string,
  port: number,
): Promise<Postgres> {
  const bin = dirname(await condaTool("postgres", "postgresql=18.6"));
  const data = `${work}/postgres`, log = `${data}.log`;
  await Deno.mkdir(data);
  // PostgreSQL does not run as root, and a real other user cannot read root's cache.
  const asUser = Deno.uid() === 0 ? ["unshare", "--map-user=65534"] : [];
  await timed("env", [
    ...asUser,
    `${bin}/initdb`,
    ...["-D", data, "-U", "shop", "-A", "trust", "--no-sync"],
  ]);
  const settings = [
    "listen_addresses=127.0.0.1",
    `port=${port}`,
    "unix_socket_directories=",
    "wal_level=logical",
  ].flatMap((each) => ["-c", each]);
  const process = new ManagedProcess(
    [...asUser, `${bin}/postgres`, "-D", data, ...settings],
    { out: log, err: log },
  );
  const url = `postgresql://shop@127.0.0.1:${port}/postgres`;
  const sql = async (text: string): Promise<string> =>
    (await timed(`${bin}/psql`, [url, "-At", "-c", text])).stdout.trim();
  await process.waitUntilReady(
    "PostgreSQL",
    () => sql("SELECT 1").then(() => true, () => false),
    { timeoutMs: 300_000, intervalMs: 200 },
  );
  return { process, bin, sql };
}
