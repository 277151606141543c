// The first module of a worker thread that a project starts: see builtins.ts.

import { importProject } from "./import_project.ts";

/**
 * Loads the worker's file. Node queues messages until the port has a listener, whereas Deno
 * would drop those that arrive during the import.
 */
export async function runWorker(
  file: string,
  threadUrl: string,
): Promise<void> {
  const port = process.getBuiltinModule("node:worker_threads").parentPort!;
  const early: unknown[] = [];
  const hold = (event: Event): void =>
    void early.push((event as MessageEvent).data);
  const release = (): void => {
    removeEventListener("message", hold);
    for (const data of early.splice(0)) {
      dispatchEvent(new MessageEvent("message", { data }));
    }
  };
  for (const name of ["on", "once", "addListener", "addEventListener"]) {
    const listen = Reflect.get(port, name);
    Reflect.set(port, name, (type: string, ...rest: unknown[]): unknown => {
      if (type === "message") queueMicrotask(release);
      return listen.call(port, type, ...rest);
    });
  }
  addEventListener("message", hold);
  process.argv[1] = file;
  await importProject(file, threadUrl);
  // The listener would keep the thread alive.
  removeEventListener("message", hold);
  if (Reflect.get(port, "onmessage")) release();
}
