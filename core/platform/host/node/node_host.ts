// The host for programs that use kq's client, built on Node's modules, which Deno also
// has. See library.ts.

import { loadKerberos } from "../linux/kerberos/load.ts";
import type { LibraryHost } from "../library_host.ts";
import { NodeNet } from "./net.ts";
import { systemHost } from "../system_host.ts";

/** This machine, without its disks. */
export function nodeHost(): LibraryHost {
  // npm only warns about `engines`, and an older Node would fail in the middle of a request.
  if (!("toHex" in Uint8Array.prototype)) {
    throw new Error(
      `kq's library cannot run on Node ${process.versions.node}: use Node 26 or later`,
    );
  }
  return {
    ...systemHost,
    net: new NodeNet(),
    kerberos: loadKerberos,
    warn: nodeWarning,
    failAtExit,
    crash,
  };
}

/** As `nodeHost`, with the channels of `node:diagnostics_channel`. */
export function observedNodeHost(): LibraryHost {
  const { channel } = process.getBuiltinModule("node:diagnostics_channel");
  return { ...nodeHost(), channel };
}

function failAtExit(): () => void {
  const fail = (): void => void (process.exitCode ||= 1);
  process.once("exit", fail);
  return () => void process.off("exit", fail);
}

function crash(error: Error): void {
  queueMicrotask(() => {
    throw error;
  });
}

/** Prints a warning on stderr that programs can silence or listen to. */
export function nodeWarning(line: string): void {
  process.emitWarning(line, "kq");
}
