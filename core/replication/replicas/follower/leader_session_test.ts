import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { type FetchPosition, LeaderSession } from "./leader_session.ts";

const at = (fetchOffset: number, leaderEpoch = 1): FetchPosition => ({
  leaderEpoch,
  fetchOffset,
  lastFetchedEpoch: 0,
  startOffset: 0,
});

/** The names and offsets of the partitions that a request fetches, and those that it forgets. */
function reported(session: LeaderSession<string>) {
  const { sessionId, sessionEpoch, wanted, forgotten } = session.next();
  const offsets = wanted.map(([name, { fetchOffset }]) => name + fetchOffset);
  return [sessionId, sessionEpoch, offsets.join(), forgotten.join()];
}

Deno.test("a session lists all partitions once, then only the changes", () => {
  const session = new LeaderSession<string>();
  session.want("a", at(1));
  session.want("b", at(2));
  strictEqual(session.size, 2);
  deepStrictEqual(reported(session), [0, 0, "a1,b2", ""]);
  session.onResponse(7);
  deepStrictEqual(reported(session), [7, 1, "", ""]);
  session.onResponse(7);
  session.want("a", at(1));
  session.want("b", at(3));
  deepStrictEqual(reported(session), [7, 2, "b3", ""]);
});

Deno.test("any change of a position counts as a change", () => {
  const session = new LeaderSession<string>();
  session.want("a", at(1));
  session.next();
  session.onResponse(7);
  const changes: Partial<FetchPosition>[] = [
    { leaderEpoch: 2 },
    { fetchOffset: 2 },
    { lastFetchedEpoch: 1 },
    { startOffset: 1 },
  ];
  for (const change of changes) {
    session.want("a", { ...at(1), ...change });
    strictEqual(session.next().wanted.length, 1);
    session.want("a", at(1));
    strictEqual(session.next().wanted.length, 1);
  }
});

Deno.test("a removed partition is sent as forgotten only if the leader knows it", () => {
  const session = new LeaderSession<string>();
  session.want("a", at(1));
  session.want("b", at(1));
  session.next();
  session.onResponse(7);
  session.want("c", at(1));
  session.leave("c");
  session.leave("a");
  session.leave("a");
  session.leave("unheard of");
  deepStrictEqual(reported(session), [7, 1, "", "a"]);
  deepStrictEqual(reported(session), [7, 1, "", ""]);
  // Added again before the leader was notified of its removal.
  session.leave("b");
  session.want("b", at(5));
  deepStrictEqual(reported(session), [7, 1, "b5", ""]);
});

Deno.test("a response applies only to partitions that are still wanted as they were requested", () => {
  const session = new LeaderSession<string>();
  strictEqual(session.asked("a"), undefined);
  session.want("a", at(1));
  strictEqual(session.asked("a"), undefined);
  session.next();
  strictEqual(session.asked("a")?.fetchOffset, 1);
  session.want("a", at(1));
  strictEqual(session.asked("a")?.fetchOffset, 1);
  session.want("a", at(2));
  strictEqual(session.asked("a"), undefined);
  session.next();
  session.leave("a");
  strictEqual(session.asked("a"), undefined);
});

Deno.test("a session that is lost, or that the leader does not keep, restarts with a full fetch", () => {
  const session = new LeaderSession<string>();
  session.want("a", at(1));
  session.next();
  session.onResponse(0);
  deepStrictEqual(reported(session), [0, 0, "a1", ""]);
  session.onResponse(7);
  session.want("b", at(1));
  session.leave("a");
  session.lost();
  // A new session does not know the partitions that were to be forgotten.
  deepStrictEqual(reported(session), [0, 0, "b1", ""]);
  strictEqual(session.asked("b")?.fetchOffset, 1);
  session.onResponse(8);
  deepStrictEqual(reported(session), [8, 1, "", ""]);
});
