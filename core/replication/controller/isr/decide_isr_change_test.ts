import { deepStrictEqual } from "node:assert/strict";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { decideIsrChange, type IsrProposal } from "./decide_isr_change.ts";

const STORED = {
  state: {
    controllerEpoch: 1,
    leader: 1,
    leaderEpoch: 4,
    isr: [1, 2],
    isrEpochs: [10, 20],
  },
  partitionEpoch: 7,
};

const members = (...ids: number[]) =>
  ids.map((brokerId) => ({ brokerId, brokerEpoch: 100 + brokerId }));

/** The new members with their broker epochs, `keep`, or an error code. */
function decide(
  change: Partial<IsrProposal>,
  { leaderId = 1, isEligible = (): boolean => true, wasRecovering = false } =
    {},
): string | number {
  const decision = decideIsrChange(
    {
      topic: "t",
      index: 0,
      leaderEpoch: 4,
      partitionEpoch: 7,
      isr: members(1, 2, 3),
      ...change,
    },
    leaderId,
    wasRecovering
      ? { ...STORED, state: { ...STORED.state, isRecovering: true } }
      : STORED,
    isEligible,
  );
  if (decision.kind === "refuse") return decision.errorCode;
  if (decision.kind === "keep") return "keep";
  const { isr, isrEpochs, isRecovering, ...rest } = decision.state;
  deepStrictEqual(rest, { controllerEpoch: 1, leader: 1, leaderEpoch: 4 });
  return `${isr} ${isrEpochs}${isRecovering === true ? " recovering" : ""}`;
}

Deno.test("a leader's change is written; remaining members keep the broker epoch that they joined with", () => {
  deepStrictEqual(decide({}), "1,2,3 10,20,103");
  deepStrictEqual(decide({ isr: members(1) }), "1 10");
  deepStrictEqual(decide({ isr: members(3, 1) }), "3,1 103,10");
});

Deno.test("a change that is already applied is kept, however old it is (KAFKA-14144)", () => {
  deepStrictEqual(decide({ isr: members(2, 1) }), "keep");
  deepStrictEqual(decide({ isr: members(2, 1), partitionEpoch: 6 }), "keep");
  deepStrictEqual(decide({ isr: members(1, 3) }), "1,3 10,103");
});

Deno.test("a change is rejected with the first reason that applies", () => {
  const cases: [Partial<IsrProposal>, number][] = [
    [{ leaderEpoch: 5 }, ErrorCode.NOT_CONTROLLER],
    [{ partitionEpoch: 8 }, ErrorCode.NOT_CONTROLLER],
    [{ leaderEpoch: 3 }, ErrorCode.FENCED_LEADER_EPOCH],
    [{ leaderEpoch: 3, isr: members(1, 2) }, ErrorCode.FENCED_LEADER_EPOCH],
    [{ partitionEpoch: 6 }, ErrorCode.INVALID_UPDATE_VERSION],
    [{ isr: members(2, 3) }, ErrorCode.INVALID_REQUEST],
  ];
  for (const [change, code] of cases) deepStrictEqual(decide(change), code);
  deepStrictEqual(decide({}, { leaderId: 2 }), ErrorCode.FENCED_LEADER_EPOCH);
});

Deno.test("only eligible replicas join the ISR (KAFKA-14140, KAFKA-14617)", () => {
  const isEligible = () => false;
  deepStrictEqual(decide({}, { isEligible }), ErrorCode.INELIGIBLE_REPLICA);
  // No replica joins here.
  deepStrictEqual(decide({ isr: members(1) }, { isEligible }), "1 10");
});

Deno.test("a recovering leader is the only ISR member, and cannot start a recovery itself", () => {
  const wasRecovering = true, isRecovering = true;
  deepStrictEqual(decide({ isRecovering }), ErrorCode.INVALID_REQUEST);
  const more = { isRecovering, isr: members(1, 2, 3) };
  deepStrictEqual(decide(more, { wasRecovering }), ErrorCode.INVALID_REQUEST);
  const alone = { isRecovering, isr: members(1) };
  deepStrictEqual(decide(alone), ErrorCode.INVALID_REQUEST);
  deepStrictEqual(decide(alone, { wasRecovering }), "1 10 recovering");
  deepStrictEqual(decide({ isr: members(1) }, { wasRecovering }), "1 10");
});
