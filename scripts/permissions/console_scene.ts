// A broker's HTTPS routes with its console, whose runner is simulated too.

import { commands } from "../../commands/mod.ts";
import type { BrokerFeature } from "../../core/broker/api/feature.ts";
import { ALLOWED_CALLS } from "../../core/broker/features/console/allowed_calls.ts";
import type { Call } from "../../core/platform/base/command_call.ts";
import { consoleFeature } from "../../core/broker/features/console/feature.ts";
import { GuardedRoutes } from "../../core/broker/monitor/guarded_routes.ts";
import { decodeUtf8, encodeUtf8 } from "../../core/platform/base/bytes.ts";
import type { ChildProcess, Host } from "../../core/platform/host/host.ts";
import { HttpStatusError } from "../../core/platform/http/http_reply.ts";
import { FakeProcess } from "../../core/testing/fakes/fake_process.ts";
import type { CommandResult } from "../../core/testing/fixtures/command_world.ts";
import { requestFor } from "../../core/testing/fixtures/monitor_fixture.ts";
import {
  type TenantWorld,
  withTenants,
} from "../../core/testing/fixtures/tenant_world.ts";
import { runJobs } from "../../core/tools/console_runner/runner_jobs.ts";

/** Sends a request such as "GET /metrics". Returns the body, or the error of the response. */
export type Https = (
  user: string | null,
  line: string,
  body?: object,
) => Promise<string | HttpStatusError>;

function startRunner(host: Host, onLine: (line: string) => void): ChildProcess {
  const orders: string[] = [];
  let wake = () => {};
  const process = Object.assign(new FakeProcess(), {
    async readStdin(target: Uint8Array) {
      if (orders.length === 0) await new Promise<void>((done) => wake = done);
      return new TextEncoder().encodeInto(`${orders.shift()}\n`, target)
        .written;
    },
    writeStdout: (bytes: Uint8Array) =>
      Promise.resolve(onLine(decodeUtf8(bytes).trimEnd())),
  });
  return {
    id: 1,
    ended: runJobs({ host, process, table: commands }),
    writeLine(line) {
      orders.push(line);
      wake();
    },
    signal() {},
  };
}

export function withConsole(
  test: (world: TenantWorld, https: Https) => Promise<void>,
): Promise<void> {
  let routes: GuardedRoutes;
  let host: Host;
  const features: BrokerFeature[] = [
    consoleFeature({
      forConsole: {
        startAnother: (_, onLine) => startRunner(host, onLine),
        page: () =>
          Promise.resolve({ "/": { type: "text/html", gzipped: "" } }),
      },
    }),
    {
      start(served) {
        routes = new GuardedRoutes(served);
        ({ host } = served.broker);
        return {};
      },
    },
  ];
  const https: Https = async (user, line, body = {}) => {
    const [method, path] = line.split(" ");
    const headers = new Map([["host", "b1"], ["x-kq", "1"], [
      "accept-encoding",
      "gzip",
    ]]);
    if (user !== null) {
      headers.set("authorization", `Basic ${btoa(`${user}:${user}`)}`);
    }
    try {
      const reply = await routes.respond(
        {
          ...requestFor(path),
          method,
          headers,
          body: encodeUtf8(JSON.stringify(body)),
        },
        { kind: "https", host: "b1", port: 1 },
      );
      return reply.body instanceof Uint8Array || typeof reply.body === "string"
        ? String(reply.body)
        : (await Array.fromAsync(reply.body)).join("");
    } catch (error) {
      if (error instanceof HttpStatusError) return error;
      throw error;
    }
  };
  return withTenants(
    1,
    { "http.console": "write" },
    (world) => test(world, https),
    features,
  );
}

/** Runs a command line as alice through the console, without the switches that it does not offer. */
export async function runInConsole(
  https: Https,
  command: string,
  words: readonly string[],
  input: string,
): Promise<CommandResult> {
  const { switches = [], values = [] } = ALLOWED_CALLS.get(command)!;
  const [args, flags]: [string[], Record<string, string | boolean>] = [[], {}];
  for (let index = 0; index < words.length; index++) {
    const name = /^--(.+)/.exec(words[index])?.[1];
    if (name === undefined) args.push(words[index]);
    else if (values.includes(name)) flags[name] = words[++index];
    else if (switches.includes(name)) flags[name] = true;
  }
  const call: Call = { command, args, flags, input: input.trimEnd() };
  const text = await https("alice", "POST /api/run", call);
  if (text instanceof Error) throw text;
  const events = text.split("\n").filter(Boolean).map((line) =>
    JSON.parse(line)
  );
  return {
    exitCode: events.at(-1).exitCode,
    stdout: events.map(({ out = "" }) => out).join(""),
    stderr: events.map(({ err = "" }) => err).join(""),
  };
}
