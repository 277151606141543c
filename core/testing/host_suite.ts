// The conformance suite for hosts. The same cases run on the operating system and on the
// simulator, so that code which works on one works on the other.

import { clockSuite } from "./clock_suite.ts";
import { diskSuite } from "./disk_suite.ts";
import { netSuite } from "./net_suite.ts";
import type { Case, NetHost, RegisterCase } from "./register_case.ts";
import type { Host } from "../platform/host/host.ts";

/** Provides a case with a host and an empty directory, and cleans up both afterwards. */
type WithHost<H = Host> = (run: Case<H>) => Promise<void>;

/** Registers all cases as tests. */
export function hostSuite(name: string, withHost: WithHost): void {
  netHostSuite(name, withHost);
  diskSuite((title, run) =>
    Deno.test(`${name}: ${title}`, () => withHost(run))
  );
}

/** Registers the cases of a host that has no disks. */
export function netHostSuite(name: string, withHost: WithHost<NetHost>): void {
  const test: RegisterCase<NetHost> = (title, run) =>
    Deno.test(`${name}: ${title}`, () => withHost(run));
  clockSuite(test);
  netSuite(test);
}
