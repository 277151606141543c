// The jobs of `kq queue work` on Windows, which has job objects in place of process groups.
// The system ends an object's processes when this process ends, even if it is killed.

import { HostError, type Job, type JobStarter } from "../host.ts";
import { restoreCallerEnv } from "./caller_env.ts";

const CALLS = {
  AssignProcessToJobObject: {
    parameters: ["pointer", "pointer"],
    result: "i32",
  },
  CloseHandle: { parameters: ["pointer"], result: "i32" },
  CreateJobObjectW: { parameters: ["pointer", "pointer"], result: "pointer" },
  OpenProcess: { parameters: ["u32", "i32", "u32"], result: "pointer" },
  SetConsoleCtrlHandler: { parameters: ["pointer", "i32"], result: "i32" },
  SetInformationJobObject: {
    parameters: ["pointer", "i32", "buffer", "u32"],
    result: "i32",
  },
  TerminateJobObject: { parameters: ["pointer", "u32"], result: "i32" },
} as const;

/** PROCESS_SET_QUOTA and PROCESS_TERMINATE. */
const ASSIGN_ACCESS = 0x101;
/** JOBOBJECT_EXTENDED_LIMIT_INFORMATION: its class, its size, and the offset of its flags. */
const LIMITS = { id: 9, sizeBytes: 144, flagsAt: 16 };
const KILL_ON_JOB_CLOSE = 0x2000;
const TERMINATED_EXIT_CODE = 143;

type JobArguments = Parameters<JobStarter["start"]>;

export interface SpawnedJob extends Pick<Job, "unreadBytes"> {
  readonly child: Deno.ChildProcess;
}

export class WindowsJobRunner implements JobStarter {
  readonly #system = Deno.dlopen("kernel32.dll", CALLS).symbols;
  readonly #spawn: (...job: JobArguments) => SpawnedJob;
  readonly #running = new Set<Job>();

  constructor(spawn: (...job: JobArguments) => SpawnedJob) {
    restoreCallerEnv();
    this.#spawn = spawn;
  }

  /** Starts a program that ignores Ctrl-C. Any signal ends it and its children at once. */
  start(...args: JobArguments): Job {
    const system = this.#system;
    const object = system.CreateJobObjectW(null, null);
    if (object === null) {
      throw new HostError(
        "other",
        `Cannot create a job object for ${JSON.stringify(args[0][0])}`,
      );
    }
    this.#setLimits(object, KILL_ON_JOB_CLOSE);
    let spawned: SpawnedJob;
    // The child inherits that Ctrl-C is ignored.
    system.SetConsoleCtrlHandler(null, 1);
    try {
      spawned = this.#spawn(...args);
    } catch (error) {
      system.CloseHandle(object);
      throw error;
    } finally {
      system.SetConsoleCtrlHandler(null, 0);
    }
    const { child, unreadBytes } = spawned;
    // These calls fail if the program has already ended.
    const process = system.OpenProcess(ASSIGN_ACCESS, 0, child.pid);
    system.AssignProcessToJobObject(object, process);
    system.CloseHandle(process);
    const job: Job = {
      unreadBytes,
      ended: child.status.then(({ code }) => {
        this.#running.delete(job);
        // As on other systems, a job may leave a process in the background.
        this.#setLimits(object, 0);
        system.CloseHandle(object);
        return code;
      }),
      signal: (name) => {
        if (!this.#running.has(job)) return false;
        if (name !== 0) system.TerminateJobObject(object, TERMINATED_EXIT_CODE);
        return true;
      },
    };
    this.#running.add(job);
    return job;
  }

  async close(): Promise<void> {
    for (const job of this.#running) job.signal("SIGKILL");
    await Promise.all([...this.#running].map(({ ended }) => ended));
  }

  #setLimits(object: Deno.PointerValue, flags: number): void {
    const limits = new Uint8Array(LIMITS.sizeBytes);
    new DataView(limits.buffer).setUint32(LIMITS.flagsAt, flags, true);
    this.#system.SetInformationJobObject(
      object,
      LIMITS.id,
      limits,
      limits.length,
    );
  }
}
