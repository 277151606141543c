// A small table of MBeans, and how routes are asked without a network.

import { decodeUtf8, encodeUtf8 } from "../base/bytes.ts";
import type { HttpAnswer, HttpPiece } from "../http/http_answer.ts";
import type { HttpRequest } from "../http/http_request.ts";
import type { HttpRoute } from "../http/http_server.ts";
import { only, Rows, subjects } from "../monitor/mbean.ts";
import { MbeanTable } from "../monitor/mbean_table.ts";
import { quotedIfOdd } from "../monitor/object_name.ts";

/** What a client may call itself, or its group. */
export const ODD_TEXT = '<b>"a",b=*/\\\n\x1b\0ü😀';

/** The size of each log is the length of its topic's name. */
export function smallTable(topics = ["a", "bb", ODD_TEXT]): MbeanTable {
  return new MbeanTable([
    ...new Rows(
      "kafka.log:type=Log",
      subjects(() => topics, { topic: quotedIfOdd }),
    ).gauges({ long: { Size: ({ length }) => length } }),
    ...new Rows("java.lang:type=Memory", only(null)).plain({
      int: { Pending: () => 0 },
      memory: { Heap: () => ({ committed: 3, init: 1, max: 4, used: 2 }) },
    }),
  ]);
}

/** By POST where there is a body. */
export function requestFor(target: string, body?: string): HttpRequest {
  const [path, query] = target.split("?");
  const method = body === undefined ? "GET" : "POST";
  return {
    method,
    path,
    query: new URLSearchParams(query),
    headers: new Map(),
    body: encodeUtf8(body ?? ""),
    peer: "127.0.0.1:1",
  };
}

export async function textAt(
  route: HttpRoute,
  target: string,
  body?: string,
): Promise<string> {
  return await textOf(await route(requestFor(target, body)));
}

export async function textOf({ body }: HttpAnswer): Promise<string> {
  const texts = await Array.fromAsync(
    body as AsyncIterable<HttpPiece>,
    (piece) => typeof piece === "string" ? piece : decodeUtf8(piece),
  );
  return texts.join("");
}
