// Allows one maintenance operation per log at a time. A compaction spans many event
// loop ticks and must not overlap with the truncation or deletion of segments.
//
// An immediate change to the log (a truncation, a deletion, a stop) aborts the run in
// progress, which then makes no more changes and ends soon.

/** Thrown inside of a run that cannot continue. */
export class RunAborted extends Error {}

/** A maintenance operation in progress; it checks after each time slice whether it may continue. */
export class MaintenanceRun {
  #isAborted = false;

  get isAborted(): boolean {
    return this.#isAborted;
  }

  abort(): void {
    this.#isAborted = true;
  }
}

/** Grants exclusive maintenance access to a log. */
export class LogMaintenance {
  #run: MaintenanceRun | null = null;
  #pauseCount = 0;

  /** Whether a run is in progress, aborted or not. */
  get isRunning(): boolean {
    return this.#run !== null;
  }

  get isPaused(): boolean {
    return this.#pauseCount > 0;
  }

  /** Starts a run, which the caller ends; `null` while another is in progress, or maintenance is paused. */
  start(): MaintenanceRun | null {
    if (this.#run !== null || this.isPaused) return null;
    return this.#run = new MaintenanceRun();
  }

  /** The run has ended and left nothing behind. */
  end(run: MaintenanceRun): void {
    if (this.#run === run) this.#run = null;
  }

  /** Aborts the run in progress, if any, so that it changes nothing more. */
  abort(): void {
    this.#run?.abort();
  }

  /** Aborts the run in progress, and blocks new ones until each pause has had its `resume`. */
  pause(): void {
    this.#pauseCount++;
    this.abort();
  }

  resume(): void {
    if (this.#pauseCount > 0) this.#pauseCount--;
  }
}
