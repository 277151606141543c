// Replaces the modules that the client bundle leaves out: it runs the same command line
// in the full program next to it, which then ends the process.

await import(new URL("kq.js", import.meta.url).href);

export {};
