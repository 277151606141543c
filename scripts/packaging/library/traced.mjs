// Runs examples/tracing.mjs with OpenTelemetry's SDK, and compares consumed bytes with Node's assertions.

// deno-lint-ignore-file kq/vocabulary -- "trace" is OpenTelemetry's term.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { SpanStatusCode, trace } from "@opentelemetry/api";
import { createGroupConsumer, createProducer } from "kq";
import { startBroker } from "kq/testing";

// These exist only in the project that the trial installs.
const installed = (name) => import(name);
const { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } =
  await installed("@opentelemetry/sdk-trace-node");
const { inTraceOf } = await installed("./tracing.mjs");

const exporter = new InMemorySpanExporter();
new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] })
  .register();
const tracer = trace.getTracer("shop");

const broker = await startBroker({ topics: ["orders"] });
const config = { "bootstrap.servers": broker.bootstrapServers };
const producer = createProducer(config);
const value = new TextEncoder().encode("hello");
const checkout = await tracer.startActiveSpan("checkout", async (span) => {
  await producer.send({ topic: "orders", value });
  return span;
});
const consumer = createGroupConsumer({
  ...config,
  "group.id": "billing",
  "auto.offset.reset": "earliest",
});
consumer.subscribe("orders");
for await (const record of consumer) {
  deepEqual([record.value, record.value.slice()], [value, value]);
  equal(record.value.slice(1).subarray(1).toString(), "llo");
  await rejects(
    inTraceOf(
      record,
      () =>
        producer.send({ topic: "invoices", value: new Uint8Array(2 ** 21) }),
    ),
  );
  break;
}
await Promise.all([producer.close(), consumer.close()]);
await broker.stop();

const spans = exporter.getFinishedSpans();
deepEqual(spans.map(({ name }) => name), [
  "send orders",
  "receive orders",
  "send invoices",
]);
for (const [index, span] of spans.entries()) {
  equal(span.spanContext().traceId, checkout.spanContext().traceId);
  equal(
    span.parentSpanContext.spanId,
    (spans[index - 1] ?? checkout).spanContext().spanId,
  );
}
equal(spans[2].status.code, SpanStatusCode.ERROR);
