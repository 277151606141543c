// A machine beside a `CommandCluster` that runs `kq consume --group`, and can crash.

import { commands } from "../../../../commands/mod.ts";
import type { Host, JobStarter } from "../../../platform/host/host.ts";
import { run } from "../../../tools/cli/run.ts";
import { FakeProcess } from "../../fakes/fake_process.ts";
import { type SimHost, simHost } from "../../sim/host.ts";
import type { CommandCluster } from "./world.ts";

export interface MemberRun {
  readonly process: FakeProcess;
  /** The exit code; `null` if the machine has crashed. */
  readonly ended: Promise<number | null>;
}

export class MemberMachine {
  readonly sim: SimHost;

  constructor({ terminal }: CommandCluster, name: string, seed: number = 1) {
    const { loop, net } = terminal;
    this.sim = simHost(seed, { name, loop, net });
  }

  /**
   * Runs `kq consume`, after a restart if the machine has crashed.
   *
   * @param parts `job` takes the place of the command after `--`, and returns its exit code.
   */
  consume(
    line: string,
    parts: {
      readonly disk?: (host: Host) => Host["disk"];
      readonly job?: (input: string) => Promise<number> | number;
    } = {},
  ): MemberRun {
    if (this.sim.isCrashed) this.sim.restart();
    const { host, crashed } = this.sim;
    const runner: JobStarter = {
      start(_words, _env, input) {
        const signaled = Promise.withResolvers<number>();
        const code = parts.job!(new TextDecoder().decode(input));
        return {
          ended: Promise.race([code, signaled.promise]),
          signal: () => (signaled.resolve(143), false),
        };
      },
      close: () => Promise.resolve(),
    };
    const process = Object.assign(new FakeProcess(), {
      createJobRunner: () => runner,
    });
    const running = run(["consume", "-b", "b1:9092", ...line.split(" ")], {
      host: { ...host, disk: parts.disk?.(host) ?? host.disk },
      process,
      table: commands,
    });
    const ended = Promise.race([crashed.then(() => null), running]);
    return { process, ended };
  }
}
