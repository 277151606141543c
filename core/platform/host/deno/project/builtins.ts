// Adapts the built-in modules with which a project runs its files outside this thread, where the
// module hooks do not apply.

import type { WorkerOptions } from "node:worker_threads";
import { warnOnce } from "../../node/warn_once.ts";
import { RUN_ON_NODE } from "./compile.ts";

const { resolve } = process.getBuiltinModule("node:path");
const { fileURLToPath } = process.getBuiltinModule("node:url");

/**
 * Makes new worker threads install the hooks first, and makes `fork` warn. Call it before the
 * first `import` of these modules, which copies their exports.
 *
 * @param threadUrl Of project_thread.ts.
 */
export function adaptBuiltins(threadUrl: string): void {
  const threads = process.getBuiltinModule("node:worker_threads");
  const processes = process.getBuiltinModule("node:child_process");
  const { fork } = processes;
  class Worker extends threads.Worker {
    constructor(file: string | URL, options?: WorkerOptions) {
      const isInline = options?.eval || String(file).startsWith("data:");
      super(isInline ? file : workerEntry(file, threadUrl), options);
    }
  }
  Object.assign(threads, { Worker });
  Object.assign(processes, {
    fork(...args: Parameters<typeof fork>): ReturnType<typeof fork> {
      warnOnce(
        `fork: the child process does not run on Node, and may not load ${
          args[0]
        }: ${RUN_ON_NODE}`,
      );
      return fork(...args);
    },
  });
}

function workerEntry(file: string | URL, threadUrl: string): URL {
  const path = JSON.stringify(
    typeof file === "string" ? resolve(file) : fileURLToPath(file),
  );
  const url = JSON.stringify(threadUrl);
  const code =
    `import { runWorker } from ${url}; await runWorker(${path}, ${url});`;
  return new URL(`data:text/javascript,${encodeURIComponent(code)}`);
}
