// A pipe can be read only once, but a command may need its file several times: each of its
// clients reads the client file and the key stores.

/** What the pipes that this process has read whole contained, by path. */
export const pipeContents: Map<string, Uint8Array> = new Map();

/** What a shell passes for `<(…)`, and standard input. */
const DESCRIPTOR_PATH = /^\/(dev\/stdin|(dev|proc\/self)\/fd\/\d+)$/;

/** Ignores a named pipe, whose writer may have new content for a reload. */
export function rememberPipe(path: string, bytes: Uint8Array): void {
  if (DESCRIPTOR_PATH.test(path)) pipeContents.set(path, bytes);
}
