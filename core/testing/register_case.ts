// Types for the cases of the host suite.

import type { Host } from "../platform/host/host.ts";

/** A host without disks. */
export type NetHost = Omit<Host, "disk">;

/** A test case, which receives a host and an empty directory. */
export type Case<H> = (host: H, directory: string) => void | Promise<void>;

/** Registers one case. */
export type RegisterCase<H = Host> = (title: string, run: Case<H>) => void;
