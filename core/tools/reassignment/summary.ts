// A one-line summary of a reassignment plan: how much data is copied, how long that
// takes at a given rate, and the resulting leaders.

import { formatBytes } from "../cli/expressions/rate_expression.ts";
import type { MovePlan } from "../../replication/planner/plan_types.ts";

/**
 * @param bytesPerSecond Each broker's throttle; `null` omits the time estimate.
 * @param leaderOf Returns the broker that sends a partition's data.
 */
export function summaryOf(
  plan: MovePlan,
  bytesPerSecond: number | null,
): string {
  const { moves, copiedReplicas, copiedBytes, brokers } = plan;
  if (moves.length === 0) return "nothing has to move";
  const countOf = (side: "before" | "after") =>
    brokers.reduce((sum, each) => sum + each[side].replicas, 0);
  const [before, after] = [countOf("before"), countOf("after")];
  const copied = before === after
    ? `${copiedReplicas} of ${before} replicas move`
    : `${copiedReplicas} new replica${copiedReplicas === 1 ? "" : "s"}`;
  const parts = [
    copiedReplicas === 0
      ? "no data moves"
      : `${copied}, ${formatBytes(copiedBytes)}`,
  ];
  const ordered =
    moves.filter(({ from, to }) => to.every((id) => from.includes(id))).length;
  if (ordered > 0) {
    parts.push(
      ordered === 1
        ? "1 partition only changes order or loses replicas"
        : `${ordered} partitions only change order or lose replicas`,
    );
  }
  if (bytesPerSecond !== null && copiedReplicas > 0) {
    const seconds = busiestBytes(plan) / bytesPerSecond;
    parts.push(`${formatSeconds(seconds)} at ${formatBytes(bytesPerSecond)}/s`);
  }
  const live = brokers.filter(({ before, after }) =>
    before.replicas + after.replicas > 0
  );
  const SHOWN_MAX = 12;
  const leaders = live.length <= SHOWN_MAX
    ? live.map(({ after }) => after.leaders).join("/")
    : `${Math.min(...live.map(({ after }) => after.leaders))} to ${
      Math.max(...live.map(({ after }) => after.leaders))
    } a broker`;
  return `${parts.join(", ")}; leaders ${leaders}`;
}

/** The most bytes that one broker sends or receives; every broker has its own throttle. */
function busiestBytes({ moves }: MovePlan): number {
  const sent = new Map<number, number>();
  const received = new Map<number, number>();
  const add = (sums: Map<number, number>, id: number, bytes: number) =>
    sums.set(id, (sums.get(id) ?? 0) + bytes);
  for (const { from, to, sizeBytes } of moves) {
    const comes = to.filter((id) => !from.includes(id));
    add(sent, from[0], comes.length * sizeBytes);
    for (const id of comes) add(received, id, sizeBytes);
  }
  return Math.max(0, ...sent.values(), ...received.values());
}

/** `0:41`, `11:05`, `2:03:10`. */
export function formatClock(seconds: number): string {
  const whole = Math.ceil(seconds);
  const two = (count: number) => String(count).padStart(2, "0");
  const [hours, minutes] = [
    Math.floor(whole / 3600),
    Math.floor(whole / 60) % 60,
  ];
  return hours > 0
    ? `${hours}:${two(minutes)}:${two(whole % 60)}`
    : `${minutes}:${two(whole % 60)}`;
}

function formatSeconds(seconds: number): string {
  if (seconds < 90) return `${Math.max(1, Math.round(seconds))} s`;
  const minutes = seconds / 60;
  return minutes < 90
    ? `${Math.round(minutes)} min`
    : `${(minutes / 60).toFixed(1)} h`;
}
