// Directories for records and state, which other users of the machine must not read.

/** Options of `mkdirSync` in Deno and Node. With the usual umask, the mode is 750. Windows ignores it. */
export const PRIVATE_DIRECTORY = { recursive: true, mode: 0o770 } as const;
