// A pipe can be read only once, but a command may need its file several times: each of its
// clients reads the client file and the key stores.

/** What the pipes that this process has read whole contained, by path. */
export const pipeContents: Map<string, Uint8Array> = new Map();
