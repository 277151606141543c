// /livez, /readyz and /metrics for all brokers of a machine (`brokers.per.machine`). The first
// broker serves them, and adds the others' responses to its own once it has allowed the request.

import { decodeUtf8 } from "../../platform/base/bytes.ts";
import {
  type HttpPiece,
  type HttpReply,
  plainReply,
} from "../../platform/http/http_reply.ts";
import type { HttpRequest } from "../../platform/http/http_request.ts";

const LABEL = "kq_broker";
const UP = "kq_machine_broker_up";
const HEALTH_TIMEOUT_MS = 2000;
/** Less than the 10 s that Prometheus waits by default. */
const METRICS_TIMEOUT_MS = 8000;

export interface TextReply {
  readonly status: number;
  readonly text: string;
}

export interface FurtherBroker {
  readonly id: number;
  /** @param target A path with its query. */
  get(
    target: string,
    timeoutMs: number,
  ): Promise<TextReply | "starting" | "silent">;
}

/** The machine's response, given the first broker's. */
export async function machineReply(
  { path, query }: HttpRequest,
  own: HttpReply,
  { firstId, others }: {
    readonly firstId: number;
    readonly others: readonly FurtherBroker[];
  },
): Promise<HttpReply> {
  if (own.status !== 200 || !["/livez", "/readyz", "/metrics"].includes(path)) {
    return own;
  }
  const timeoutMs = path === "/metrics"
    ? METRICS_TIMEOUT_MS
    : HEALTH_TIMEOUT_MS;
  const [first, replies] = await Promise.all([
    textReply(path, own, firstId),
    Promise.all(
      others.map(async ({ id, get }) => ({
        id,
        reply: await get(`${path}?${query}`, timeoutMs),
      })),
    ),
  ]);
  if (path === "/metrics") {
    const texts = replies.map(({ id, reply }) =>
      typeof reply !== "string" && reply.status === 200
        ? reply.text
        : upSeries(id, 0)
    );
    return { ...own, body: mergeFamilies([first.text, ...texts]) };
  }
  const problems = replies.flatMap(({ id, reply }) => {
    if (reply === "silent") return `Broker ${id} does not respond.`;
    if (reply === "starting") {
      return path === "/livez" ? [] : `Broker ${id} is starting.`;
    }
    return reply.status === 200 ? [] : `Broker ${id}: ${reply.text.trim()}`;
  });
  return problems.length === 0 ? own : plainReply(503, problems.join(" "));
}

/** One broker's response as text. Each sample of /metrics gets the broker's id as a label. */
export async function textReply(
  path: string,
  { status, body }: HttpReply,
  id: number,
): Promise<TextReply> {
  const textOf = (piece: HttpPiece) =>
    typeof piece === "string" ? piece : decodeUtf8(piece);
  if (typeof body === "string" || body instanceof Uint8Array) {
    return { status, text: textOf(body) };
  }
  let text = "";
  // A piece of /metrics ends with a line.
  for await (const piece of body) {
    text += path === "/metrics" ? withLabel(textOf(piece), id) : textOf(piece);
  }
  return { status, text: path === "/metrics" ? text + upSeries(id, 1) : text };
}

function withLabel(lines: string, id: number): string {
  return lines.replaceAll(
    /(?<=^|\n)(\w+)([{ ])/g,
    (_, name, next) => `${name}{${LABEL}="${id}"${next === "{" ? "," : "} "}`,
  );
}

function upSeries(id: number, value: number): string {
  return `# HELP ${UP} Whether this broker's metrics are included\n# TYPE ${UP} gauge\n${UP}{${LABEL}="${id}"} ${value}\n`;
}

/** The format requires that the samples of one name stand together, below one heading. */
async function* mergeFamilies(
  texts: readonly string[],
): AsyncGenerator<string> {
  const families = new Map<string, string>();
  for (
    const family of texts.flatMap((text) =>
      `\n${text.slice(0, -1)}`.split("\n# HELP ").slice(1)
    )
  ) {
    const name = family.slice(0, family.indexOf(" "));
    const headingEnd = family.indexOf("\n", family.indexOf("\n") + 1);
    const samples = headingEnd < 0 ? "" : family.slice(headingEnd);
    families.set(
      name,
      families.has(name) ? families.get(name) + samples : `# HELP ${family}`,
    );
  }
  for (const family of families.values()) yield `${family}\n`;
}
