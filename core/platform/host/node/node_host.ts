// The host for programs that use kq's client, built on Node's modules, which Deno also
// has. See library.ts.

import type { ClientHost } from "../host.ts";
import { NodeNet } from "./net.ts";
import { systemHost } from "../system_host.ts";

/** This machine, without its disks. */
export function nodeHost(): ClientHost {
  return { ...systemHost, net: new NodeNet(), warn: nodeWarning };
}

/** Prints a warning on stderr that programs can silence or listen to. */
export function nodeWarning(line: string): void {
  process.emitWarning(line, "kq");
}
