// The table of the REST server's routes.

import { shortened } from "../../processing/schemas/errors.ts";
import { produceBody } from "./produce_body.ts";
import { proxyFormatOf } from "./proxy_request.ts";
import {
  describeOffsets,
  describePartitions,
  describeTopic,
  listBrokers,
  listTopics,
  produceRecords,
} from "./proxy_routes.ts";
import { commitPosition, readRecords } from "./read_routes.ts";
import type { RestRequest } from "./request.ts";
import { RestError } from "./rest_error.ts";
import { expectPartition, type TopicInfo } from "./user_clients.ts";

interface TopicRoute {
  /** What the caller needs on the topic. */
  readonly operation: "Read" | "Write" | "Describe";
  handle(
    request: RestRequest,
    topic: TopicInfo,
    partition: number | undefined,
  ): Promise<void>;
}

type Route = TopicRoute | ((request: RestRequest) => Promise<void> | void);

const produce: TopicRoute = {
  operation: "Write",
  handle(request, topic, partition) {
    const format = proxyFormatOf(request.exchange.header("content-type"));
    return format === null
      ? produceBody(request, topic, partition)
      : produceRecords(request, topic, partition, format);
  },
};

/** By path and method. */
export const ROUTES: ReadonlyMap<string, Readonly<Record<string, Route>>> =
  new Map<string, Record<string, Route>>([
    ["/", { GET: ({ response }) => response.send(200, "{}") }],
    ["/brokers", { GET: listBrokers }],
    ["/topics", { GET: listTopics }],
    ["/topics/TOPIC", {
      GET: { operation: "Describe", handle: describeTopic },
      POST: produce,
    }],
    ["/topics/TOPIC/partitions", {
      GET: { operation: "Describe", handle: describePartitions },
    }],
    ["/topics/TOPIC/partitions/N", {
      GET: { operation: "Describe", handle: describePartitions },
      POST: produce,
    }],
    ["/topics/TOPIC/partitions/N/offsets", {
      GET: { operation: "Describe", handle: describeOffsets },
    }],
    ["/topics/TOPIC/records", {
      GET: { operation: "Read", handle: readRecords },
    }],
    ["/topics/TOPIC/commit", {
      POST: { operation: "Read", handle: commitPosition },
    }],
  ]);

export interface FoundRoute {
  readonly route: Route;
  readonly topic: string;
  readonly partition: number | undefined;
}

/** @throws {RestError} 404 or 405. */
export function findRoute(method: string, path: string): FoundRoute {
  const parts = path.split("/");
  if (parts.length > 2 && parts.at(-1) === "") parts.pop();
  if (parts[1] === "consumers") {
    throw new RestError(
      40403,
      "this server keeps no consumer instances: read with GET /topics/TOPIC/records?group=GROUP, " +
        "and commit with POST /topics/TOPIC/commit?group=GROUP&offsets=NEXT",
    );
  }
  let topic = "", partition: number | undefined;
  if (parts[1] === "topics" && parts.length > 2) {
    [topic] = parts.splice(2, 1, "TOPIC");
    if (parts[3] === "partitions" && parts.length > 4) {
      const [digits] = parts.splice(4, 1, "N");
      if (!/^\d{1,9}$/.test(digits)) {
        throw new RestError(
          40402,
          `there is no partition ${shortened(digits)}`,
        );
      }
      partition = Number(digits);
    }
  }
  const methods = ROUTES.get(parts.join("/"));
  if (methods === undefined) {
    throw new RestError(
      404,
      `there is no ${
        shortened(path)
      }; write with POST /topics/TOPIC, and read with GET /topics/TOPIC/records`,
    );
  }
  if (Object.hasOwn(methods, method)) {
    return { route: methods[method], topic: unescaped(topic), partition };
  }
  const allow = Object.keys(methods).join(", ");
  throw new RestError(405, `${shortened(path)} takes ${allow}`, { allow });
}

/** A topic's name has only ASCII characters. */
function unescaped(name: string): string {
  return name.includes("%")
    ? name.replaceAll(/%[0-7][\da-f]/gi, decodeURIComponent)
    : name;
}

export async function serveRoute(
  request: RestRequest,
  { route, topic: name, partition }: FoundRoute,
): Promise<void> {
  if (typeof route === "function") return await route(request);
  const { client, caller } = request;
  const topic = await client.topic(caller, name, route.operation);
  if (partition !== undefined) expectPartition(topic, partition);
  await route.handle(request, topic, partition);
}
