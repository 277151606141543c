// How the library reports failures that no call of the program receives. kq's commands
// handle those themselves, so their host has none of these functions.

import type { ClientHost } from "./host.ts";

/** A channel of `node:diagnostics_channel`. */
export interface DiagnosticsChannel {
  readonly hasSubscribers: boolean;
  publish(message: object): void;
}

export interface LibraryHost extends ClientHost {
  /** Only the producers and consumers that a program creates itself have channels. */
  channel?(name: string): DiagnosticsChannel;
  /** Turns exit code 0 into 1, and returns a function that undoes that. */
  failAtExit?(): () => void;
  /** Raises an uncaught exception, which ends the process unless the program handles those. */
  crash?(error: Error): void;
}
