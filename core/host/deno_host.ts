// A released import path. The code is in core/platform/host/.
export * from "../platform/host/deno_host.ts";
