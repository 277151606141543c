// Reads from a Deno socket through the runtime's own operation. `Conn.read` wraps that in
// two more promises and a set, for `unref`, which a single client with small requests feels.

import { usesFastPath } from "../linux/fast_paths.ts";
import { internalField } from "../linux/socket.ts";

type CoreRead = (resourceId: number, target: Uint8Array) => Promise<number>;

/** Resolves with the number of bytes read; 0 or `null` at the end of the stream. */
export type SocketRead = (target: Uint8Array) => Promise<number | null>;

/** Falls back to `Conn.read` if this Deno hides the operation. */
export function socketRead(socket: Deno.TcpConn): SocketRead {
  const internals = Reflect.get(Deno, Reflect.get(Deno, "internal"));
  const read: CoreRead | undefined = internals?.core?.read;
  const resourceId = internalField(socket, "rid");
  return usesFastPath("runtimeRead") && typeof read === "function" &&
      resourceId !== null
    ? (target) => read(resourceId, target)
    : (target) => socket.read(target);
}
