// What the examples of docs/develop/streams-groups.md assume: two instances of a word count.

import { equal } from "node:assert/strict";
import { denoHost } from "../../../../core/platform/host/deno_host.ts";
import {
  type StreamsGroupHeartbeatRequest,
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
} from "../../../../core/platform/wire/kafka/messages/streams_group_heartbeat.ts";
import { TestClient } from "../../../../core/testing/fixtures/broker_fixture.ts";
import {
  streamsHeartbeat,
  streamsJoin,
  topologyOf,
  WORD_COUNT,
} from "../../../../core/testing/fixtures/streams_group_fixture.ts";
import type { Shell } from "../shell.ts";

const HEARTBEAT = [
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
] as const;
const MEMBERS = ["Jx3mQ0cTRbK1n8uVZ5hWdA", "r7LpYe2kSyu4Fq9BtC6oNg"];

export async function scene(shell: Shell): Promise<void> {
  await shell.broker([
    "group.streams.initial.rebalance.delay.ms=0",
    "group.streams.assignment.interval.ms=0",
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users=User:ANONYMOUS",
  ]);
  const send = async (
    requests: StreamsGroupHeartbeatRequest[],
  ): Promise<void> => {
    const [host, port] = shell.addresses.get("localhost:9092")!.split(":");
    const client = new TestClient(
      await denoHost().net.connect({ host, port: Number(port) }),
    );
    for (const request of requests) {
      equal(
        (await client.call(HEARTBEAT, 1, { ...request, groupId: "words" }))
          .errorCode,
        0,
      );
    }
    client.io.close();
  };
  const [split, count] = WORD_COUNT.subtopologies;
  const topology = topologyOf({ ...split, sourceTopics: ["lines"] }, count);
  shell.before.set("kq group list", [
    "kq offset reset words --topic lines --to-earliest --execute",
    () =>
      send([...MEMBERS, ...MEMBERS].map((id) => streamsJoin(id, { topology }))),
  ]);
  shell.before.set("kq wait group", [
    () => send(MEMBERS.map((id) => streamsHeartbeat(id, -1))),
  ]);
}
