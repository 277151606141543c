// Measures how long a job holds a broker's event loop. Linux only.

import { denoHost } from "../../../core/platform/host/deno_host.ts";
import { sleep } from "../../../core/platform/host/host.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../core/platform/wire/kafka/messages/api_versions.ts";
import { TestClient } from "../../../core/testing/fixtures/broker_fixture.ts";
import { mainThreadCpuMs } from "../../harness/probe.ts";

const { clock, net } = denoHost();

export async function connectTo(port: number): Promise<TestClient> {
  return new TestClient(await net.connect({ host: "127.0.0.1", port }));
}

/**
 * Sends ApiVersions every millisecond during a job.
 *
 * @returns The longest wait, and the most CPU time that the broker's main thread used during one.
 */
export async function longestWait(
  { port, pid }: { readonly port: number; readonly pid: number },
  job: () => Promise<unknown>,
): Promise<{ elapsedMs: number; cpuMs: number }> {
  const client = await connectTo(port);
  const longest = { elapsedMs: 0, cpuMs: 0 };
  let isDone = false;
  const probe = async () => {
    while (!isDone) {
      const [sentMs, cpuMs] = [clock.monotonicMs(), mainThreadCpuMs(pid)];
      await client.call([apiVersionsRequest, apiVersionsResponse], 0, {});
      longest.elapsedMs = Math.max(
        longest.elapsedMs,
        clock.monotonicMs() - sentMs,
      );
      await sleep(clock, 1);
      longest.cpuMs = Math.max(longest.cpuMs, mainThreadCpuMs(pid) - cpuMs);
    }
  };
  await Promise.all([probe(), job().finally(() => isDone = true)]);
  client.io.close();
  return longest;
}
