// The main function of a test cluster's process. It serves its parent's requests until its
// standard input ends, which also happens when the parent is killed.

import { encodeUtf8 } from "../../platform/base/bytes.ts";
import { Serial } from "../../platform/base/serial.ts";
import { exitCodeOf } from "../cli/exit_code.ts";
import { UsageError } from "../cli/usage_error.ts";
import { makeTempDirectory } from "../../platform/host/deno/commands.ts";
import type { Host, Process } from "../../platform/host/host.ts";
import { inputLines } from "../../platform/host/input_lines.ts";
import { TestCluster } from "./test_cluster.ts";
import {
  type ClusterRequest,
  type ClusterResponse,
  RESPONSE_PREFIX,
} from "./types.ts";

/** Calls `exit` right after deleting the data, so that no broker writes again. */
export async function serveTestCluster(
  { host, process }: { readonly host: Host; readonly process: Process },
  exit: (code: number) => never,
): Promise<never> {
  const directory = makeTempDirectory("kq-test-");
  const stop = (): never => {
    host.disk.removeTree(directory);
    return exit(0);
  };
  for (const name of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"] as const) {
    process.onSignal(name, stop);
  }
  const log = (line: string) => process.writeStderr(encodeUtf8(`${line}\n`));
  const cluster = new TestCluster({ host, process, directory, log });
  const output = new Serial();
  const respond = (response: ClusterResponse) => {
    const line = encodeUtf8(`${RESPONSE_PREFIX}${JSON.stringify(response)}\n`);
    output.run(() => process.writeStdout(line)).catch(stop);
  };
  try {
    for await (const line of inputLines(process)) {
      const { id, request } = JSON.parse(line);
      if (request.kind === "stop") break;
      perform(cluster, request).then(
        (result) => respond({ id, result }),
        (error) => {
          const exitCode = exitCodeOf(error);
          respond({ id, error: { message: error.message, exitCode } });
        },
      );
    }
  } catch (error) {
    log(String(error));
  }
  return stop();
}

async function perform(
  cluster: TestCluster,
  request: ClusterRequest,
): Promise<unknown> {
  if (request.kind === "start") return await cluster.start(request.options);
  const { injector } = cluster;
  if (injector === null) {
    throw new UsageError(
      "fault injection is disabled: call startBroker({ faults: true })",
    );
  }
  const { forceRebalance, moveLeader } = await import(
    "../../broker/features/faults/client.ts"
  );
  switch (request.kind) {
    case "add":
      return injector.add(request.id, request.rule);
    case "clear":
      return injector.rules.clear(request.id);
    case "list":
      return injector.rules.list();
    case "broker":
      return await cluster.control(request);
    case "moveLeader":
      return await cluster.withAdmin((admin) => moveLeader(admin, request));
    case "rebalance":
      return await cluster.withAdmin((admin) =>
        forceRebalance(admin, request.group)
      );
  }
}
