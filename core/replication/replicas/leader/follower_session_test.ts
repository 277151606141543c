import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { FollowerSession, type Wanted } from "./follower_session.ts";

const wanted = (topicKey: string, index = 0, fetchOffset = 0): Wanted => ({
  topicKey,
  index,
  fetchOffset,
  startOffset: 0,
  maxBytes: 100,
  currentLeaderEpoch: 1,
  lastFetchedEpoch: 0,
});

/** Partitions are known by their names, except those that begin with `?`. */
const find = ({ topicKey, index }: Pick<Wanted, "topicKey" | "index">) =>
  topicKey.startsWith("?") ? null : `${topicKey}-${index}`;

const sessionOf = (...topics: string[]) => {
  const session = new FollowerSession<string>(7, 2, { usesTopicIds: false });
  for (const topic of topics) session.want(wanted(topic), find);
  return session;
};

const names = (session: FollowerSession<string>) =>
  session.marked().map(({ topicKey, index }) => `${topicKey}-${index}`).join();

/** Sends everything that is marked. */
function tellAll(session: FollowerSession<string>, highWatermark = 5): void {
  session.settle();
  for (const each of session.marked()) {
    session.sent(each, { highWatermark, startOffset: 1 });
  }
}

Deno.test("a partition that a follower lists is checked once, and again after an event", () => {
  const session = sessionOf("a", "b");
  strictEqual(session.size, 2);
  strictEqual(session.isUrgent, true);
  strictEqual(names(session), "a-0,b-0");
  const [{ sentHighWatermark, sentStartOffset }] = session.marked();
  deepStrictEqual([sentHighWatermark, sentStartOffset], [-1, -1]);
  tellAll(session);
  strictEqual(names(session), "");
  strictEqual(session.isUrgent, false);

  strictEqual(session.note("b-0", false), true);
  strictEqual(session.isUrgent, false);
  strictEqual(names(session), "b-0");
  strictEqual(session.note("a-0", true), true);
  strictEqual(session.isUrgent, true);
  strictEqual(names(session), "b-0,a-0");
  strictEqual(session.note("c-0", true), false);
  const [b] = session.marked();
  deepStrictEqual([b.sentHighWatermark, b.sentStartOffset], [5, 1]);
});

Deno.test("a partition that is listed again is the same one, with a new offset", () => {
  const session = sessionOf("a");
  tellAll(session);
  const followed = session.want(wanted("a", 0, 9), find);
  strictEqual(session.size, 1);
  strictEqual(followed.fetchOffset, 9);
  strictEqual(followed.sentHighWatermark, 5);
  session.want(wanted("a", 1), find);
  strictEqual(session.size, 2);
  strictEqual(session.note("a-1", false), true);
});

Deno.test("a forgotten partition is no longer followed", () => {
  const session = sessionOf("a", "?b");
  session.forget("a", 0);
  session.forget("?b", 0);
  session.forget("unheard of", 0);
  strictEqual(session.size, 0);
  strictEqual(names(session), "");
  strictEqual(session.note("a-0", true), false);
  strictEqual(session.findMissing(() => "b-0"), false);
});

Deno.test("unknown partitions are looked up again when there are new ones", () => {
  const session = sessionOf("a", "?b", "?c");
  tellAll(session);
  strictEqual(session.findMissing(find), false);
  strictEqual(names(session), "");
  const some = ({ topicKey }: Pick<Wanted, "topicKey">) =>
    topicKey === "?b" ? "b" : null;
  strictEqual(session.findMissing(some), true);
  strictEqual(names(session), "?b-0");
  strictEqual(session.isUrgent, true);
  strictEqual(session.note("b", true), true);
  tellAll(session);
  // It is found; the other is still missing.
  strictEqual(session.findMissing(some), false);
});

Deno.test("a recreated topic replaces the deleted one", () => {
  const session = sessionOf("a");
  session.want(wanted("a"), () => "new");
  strictEqual(session.note("a-0", true), false);
  strictEqual(session.note("new", true), true);
  session.want(wanted("a"), () => null);
  strictEqual(session.note("new", true), false);
  strictEqual(session.findMissing(() => "newer"), true);
});

Deno.test("markAll() marks every partition without waking a fetch", () => {
  const session = sessionOf("a", "b");
  tellAll(session);
  session.markAll();
  strictEqual(names(session), "a-0,b-0");
  strictEqual(session.isUrgent, false);
});

Deno.test("a follower follows a leader in the epoch that it fetched with", () => {
  const session = sessionOf("a");
  strictEqual(session.follows("a-0", 1), true);
  strictEqual(session.follows("a-0", 2), false);
  strictEqual(session.follows("b-0", 1), false);
});

Deno.test("a follower that lists a partition at the high watermark is sent it again", () => {
  const session = sessionOf("a");
  tellAll(session, 5);
  strictEqual(session.want(wanted("a", 0, 5), find).sentHighWatermark, -1);
});

Deno.test("a partition that stays marked keeps its place only until the follower advances", () => {
  const session = sessionOf("whole", "partial", "starved");
  for (const each of session.marked().slice(0, 2)) {
    session.sent(each, { highWatermark: 5, startOffset: 0 }, true);
  }
  session.want(wanted("whole", 0, 9), find);
  session.want(wanted("partial"), find);
  strictEqual(names(session), "partial-0,starved-0,whole-0");
});
