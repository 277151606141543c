// Logs and traces of real processes.

import { deepEqual, match, ok } from "node:assert/strict";
import { eventually } from "../../../core/testing/wait_until.ts";
import { kafkaClassPath } from "../../harness/java/apache_kafka.ts";
import { type Check, javaArgs, KQ, newPorts, output } from "./stage.ts";

/** A span in OTLP's JSON format. */
type Span = Record<
  "name" | "spanId" | "parentSpanId" | "startTimeUnixNano",
  string
>;

export const logChecks: Record<string, Check> = {
  "kafka-configs changes a logger, whose lines are JSON": async (stage) => {
    const configs = async (...args: string[]) =>
      output(
        "java",
        javaArgs(await kafkaClassPath(), "kafka.admin.ConfigCommand", [
          `--bootstrap-server=${stage.bootstrap}`,
          "--entity-type",
          "broker-loggers",
          "--entity-name",
          1,
          ...args,
        ]),
      );
    await configs("--alter", "--add-config", "kafka.request.logger=DEBUG");
    match(await configs("--describe"), /kafka.request.logger=DEBUG/);
    const { level, logger, broker } =
      stage.lines("broker").find(({ request }) =>
        request === "DescribeConfigs"
      ) ?? {};
    deepEqual([level, logger, broker], ["debug", "kafka.request.logger", 1]);
  },

  "a coordinator follows log.level in its file": async (stage) => {
    stage.coordinatorFile("error");
    await eventually(() =>
      ok(
        stage.lines("coordinator").some(({ message }) =>
          message === "log.level is now error"
        ),
      )
    );
  },

  "traces arrive by OTLP": async (stage) => {
    const { port, http } = newPorts();
    const spans: Span[] = [];
    await using _collector = Deno.serve({
      hostname: "127.0.0.1",
      port: http,
      onListen() {},
    }, async (request) => {
      for (const { scopeSpans } of (await request.json()).resourceSpans ?? []) {
        for (const scope of scopeSpans) spans.push(...scope.spans);
      }
      return Response.json({});
    });
    await using _broker = await stage.startBroker("traced", port, [
      "OTEL_DENO=true",
      `OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:${http}`,
      "OTEL_EXPORTER_OTLP_PROTOCOL=http/json",
      "OTEL_BSP_SCHEDULE_DELAY=100",
    ], { "otel.slow.ms": 1 });
    const beforeMs = Date.now();
    await output(KQ, [
      "topic",
      "create",
      "t",
      "--partitions",
      "20",
      "-b",
      `127.0.0.1:${port}`,
    ]);
    const isCreation = ({ name }: Span) => name === "CreateTopics";
    await eventually(() => ok(spans.some(isCreation)));
    const { spanId, startTimeUnixNano } = spans.find(isCreation)!;
    const startMs = Number(startTimeUnixNano) / 1e6;
    ok(startMs > beforeMs && startMs < Date.now());
    const parts = spans.filter(({ parentSpanId }) => parentSpanId === spanId)
      .map(({ name }) => name);
    match(parts.join(), /local,remote,.*send/);
  },
};
