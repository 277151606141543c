// Carries OpenTelemetry traces from producers to consumers, in the header `traceparent`.
// Import this file once in each service, after you have set up the OpenTelemetry SDK.

// deno-lint-ignore-file kq/vocabulary -- "trace" is OpenTelemetry's term.

import { subscribe } from "node:diagnostics_channel";
import {
  context,
  propagation,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";

const tracer = trace.getTracer("kq");
const sendSpans = new WeakMap();
const recordContexts = new WeakMap();

const attributesOf = (topic) => ({
  "messaging.system": "kafka",
  "messaging.destination.name": topic,
});

subscribe("kq:producer:send", (event) => {
  const { topic } = event.record;
  const span = tracer.startSpan(`send ${topic}`, {
    kind: SpanKind.PRODUCER,
    attributes: attributesOf(topic),
  });
  sendSpans.set(event, span);
  const added = {};
  propagation.inject(trace.setSpan(context.active(), span), added);
  // A forwarded record still has the headers of its first producer.
  event.headers = event.headers.filter(({ key }) => !Object.hasOwn(added, key));
  for (const [key, value] of Object.entries(added)) {
    event.headers.push({ key, value });
  }
});

subscribe("kq:producer:delivery", (event) => {
  const span = sendSpans.get(event);
  if (event.error) {
    span?.setStatus({
      code: SpanStatusCode.ERROR,
      message: event.error.message,
    });
  }
  span?.end();
});

subscribe("kq:consumer:receive", ({ topic, record }) => {
  const headers = Object.fromEntries(
    record.headers.map(({ key, value }) => [key, value?.toString()]),
  );
  const parent = propagation.extract(ROOT_CONTEXT, headers);
  const span = tracer.startSpan(`receive ${topic}`, {
    kind: SpanKind.CONSUMER,
    attributes: attributesOf(topic),
  }, parent);
  recordContexts.set(record, trace.setSpan(parent, span));
  span.end();
});

/** Runs a record's handler, so that its spans and sends belong to the record's trace. */
export function inTraceOf(record, handler) {
  return context.with(recordContexts.get(record) ?? context.active(), handler);
}
