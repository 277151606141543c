// A local ensemble for testing: one process per server, started and stopped together.

import { race } from "../../core/platform/base/race.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import {
  askWord,
  responseFields,
} from "../../core/ensemble/four_letter_client.ts";
import {
  type ChildProcess,
  type Host,
  HostError,
  sleep,
} from "../../core/platform/host/host.ts";
import {
  configPath,
  configureEnsemble,
  type LocalEnsemble,
} from "../../core/tools/zookeeper/ensemble_files.ts";
import { quoted } from "../../core/platform/base/command_call.ts";

const LOOPBACK = "127.0.0.1";
const DEFAULT_PORT = 2181;
const READY_MS = 30_000;
const LOOK_EVERY_MS = 50;
const STOP_MS = 5_000;

/** Runs the ensemble until a stop is requested. @returns The exit code. */
export async function runLocalEnsemble(
  context: CommandContext,
  ensemble: LocalEnsemble,
): Promise<number> {
  const { host, note, interrupted } = context;
  const ports = await configureEnsemble(host, ensemble);
  const children = ports.map((_, index) => startOne(context, ensemble, index));
  const allEnded = Promise.all(children.map(({ ended }) => ended));
  const stopped = new Promise<null>((done) => {
    if (interrupted.aborted) done(null);
    interrupted.addEventListener("abort", () => done(null));
  });
  const tell = async () => {
    const isReady = await waitForLeader(host, ports, interrupted);
    if (!isReady) return note(`no leader within ${READY_MS} ms`);
    const connect = ports.map((port) => `${LOOPBACK}:${port}`).join();
    if (ensemble.clientPort === 0 && !ports.includes(DEFAULT_PORT)) {
      note(
        `no server has the default port ${DEFAULT_PORT}, so other commands need these addresses; ` +
          `--client-port ${DEFAULT_PORT} gives it to a new ensemble`,
      );
    }
    note(`to check the ensemble: kq coordinator status ${quoted(connect)}`);
    note(
      `to add a broker: kq broker start ${
        quoted(`zookeeper.connect=${connect}`)
      }`,
    );
    await context.out.line(connect);
    await context.out.flush();
  };
  tell().catch((error) => note(String(error)));
  const codes = await race([stopped, allEnded]);
  if (codes !== null) {
    throw new ExitError(
      ExitCode.FAILED,
      `all servers have exited, with ${codes.join(", ")}`,
    );
  }
  await stopAll(host, children, allEnded);
  note("ensemble stopped");
  return interrupted.reason === "SIGINT" ? ExitCode.INTERRUPTED : ExitCode.DONE;
}

function startOne(
  context: CommandContext,
  { directory }: LocalEnsemble,
  index: number,
): ChildProcess {
  const { note, interrupted } = context;
  const id = index + 1;
  const file = configPath(directory, id);
  const child = context.process.startAnother(
    ["coordinator", "start", file, "--id", String(id)],
    (line) => note(`${id}: ${line}`),
  );
  child.ended.then((code) => {
    if (interrupted.aborted && code === 0) return;
    note(
      `${id}: exited with ${code}; restart it with kq coordinator start ` +
        `${file}`,
    );
  });
  return child;
}

async function stopAll(
  { clock }: Host,
  children: readonly ChildProcess[],
  allEnded: Promise<unknown>,
): Promise<void> {
  for (const child of children) child.signal("SIGTERM");
  const giveUp = clock.after(STOP_MS, () => {
    for (const child of children) child.signal("SIGKILL");
  });
  await allEnded;
  giveUp();
}

/** @returns Whether a leader or a standalone server appeared in time. */
async function waitForLeader(
  host: Host,
  ports: readonly number[],
  interrupted: AbortSignal,
): Promise<boolean> {
  const deadlineMs = host.clock.monotonicMs() + READY_MS;
  while (host.clock.monotonicMs() < deadlineMs && !interrupted.aborted) {
    const modes = await Promise.all(ports.map((port) => modeAt(host, port)));
    if (modes.some((mode) => mode === "leader" || mode === "standalone")) {
      return true;
    }
    await sleep(host.clock, LOOK_EVERY_MS);
  }
  return false;
}

async function modeAt(host: Host, port: number): Promise<string | undefined> {
  try {
    const reply = await askWord(host, { host: LOOPBACK, port }, "srvr", 1000);
    return responseFields(reply).get("Mode");
  } catch (error) {
    if (error instanceof HostError) return undefined;
    throw error;
  }
}
