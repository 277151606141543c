// Runs one step of a classic group: stores its records, performs the follow-up actions,
// and schedules its next deadline.

import type { BrokerConfig } from "../../../platform/config/broker/broker_config.ts";
import { ErrorCode, KafkaError } from "../../../platform/wire/kafka/errors.ts";
import type { GroupShard } from "../group_content.ts";
import { ClassicGroup } from "./classic_group.ts";
import { expire } from "./membership.ts";
import { rebalance } from "./rebalance.ts";
import { Step } from "./step.ts";

/** By what groups go. */
interface StepRules {
  /** The configuration now in force. */
  readonly config: BrokerConfig;
}

/**
 * Lets the classic group of an id, if there is one, look which of its deadlines have
 * come, now and at each to come. It may have taken the place of another, whose timer
 * it then has.
 */
export function classicTimeout(
  rules: StepRules,
  shard: GroupShard,
  groupId: string,
): void {
  const group = shard.state.groups.get(groupId);
  if (group instanceof ClassicGroup) {
    takeStep(rules, shard, group, (step) => expire(group, step));
  }
}

/** Asks all members of a group to join again. */
export function rebalanceClassic(
  rules: StepRules,
  shard: GroupShard,
  group: ClassicGroup,
): void {
  takeStep(rules, shard, group, (step) => rebalance(group, step));
}

/** Takes one step of a group, with what follows from it. */
export function takeStep(
  rules: StepRules,
  shard: GroupShard,
  group: ClassicGroup,
  act: (step: Step) => void,
): void {
  const { config } = rules;
  const step = new Step(shard.now(), {
    initialDelayMs: config["group.initial.rebalance.delay.ms"],
    sizeMax: config["group.max.size"],
  });
  act(step);
  // What follows a write may ask for another.
  for (const { records, then } of step.writes) {
    then(stored(shard, records));
  }
  shard.timers.ensure(
    group.groupId,
    group.dueMs,
    () => classicTimeout(rules, shard, group.groupId),
  );
}

function stored(
  shard: GroupShard,
  records: Parameters<GroupShard["append"]>[0],
): number {
  try {
    shard.append(records);
    return ErrorCode.NONE;
  } catch (error) {
    if (error instanceof KafkaError) return error.code;
    throw error;
  }
}
