// Passes spans to Deno's built-in OpenTelemetry, which exports them from its own thread
// as configured by the OTEL_* variables.

import {
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
} from "@opentelemetry/api";
import type { SendSpan } from "../spans.ts";

export function denoSpans(version: string): SendSpan {
  const tracer = trace.getTracer("kq", version);
  return ({ name, fromMs, toMs, attributes, error, parts }) => {
    const originMs = Date.now() - performance.now();
    const whole = tracer.startSpan(name, {
      kind: SpanKind.SERVER,
      startTime: originMs + fromMs,
      attributes,
    }, ROOT_CONTEXT);
    if (error !== null) {
      whole.setStatus({ code: SpanStatusCode.ERROR, message: error });
    }
    const inside = trace.setSpan(ROOT_CONTEXT, whole);
    for (const [name, fromMs, toMs] of parts) {
      tracer.startSpan(name, { startTime: originMs + fromMs }, inside).end(
        originMs + toMs,
      );
    }
    whole.end(originMs + toMs);
  };
}
