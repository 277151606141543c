// The verdict of `kq cluster health`, with its problems and what else needs attention.

import type { ComponentChildren } from "preact";
import { counted, sentence, visible } from "../format.ts";
import { link } from "../place.ts";

export interface Health {
  readonly status: keyof typeof STATUSES;
  /** The card shows the reasons, which the command prints as warnings. */
  readonly notChecked?: readonly { readonly check: string }[];
  readonly problems: readonly string[];
  readonly reachedBrokers: readonly number[];
  readonly brokerCount: number;
  readonly topicCount: number;
  readonly partitionCount: number;
  readonly stuckGroups?: readonly { group: string; summary: string }[];
}

export interface Problem {
  readonly text: string;
  /** A link to the details. */
  readonly href: string;
}

const STATUSES = {
  healthy: ["good", "Healthy"],
  degraded: ["warn", "Degraded: available, but needs attention"],
  unavailable: ["bad", "Unavailable"],
  unknown: ["plain", "No problem in the topics that you may see"],
} as const;

interface VerdictProps {
  readonly health: Health;
  /** The findings of other commands. They do not change the verdict. */
  readonly others: readonly Problem[];
  /** The page's own checks whose calls have failed. */
  readonly failedChecks: readonly string[];
}

export function Verdict({ health, others, failedChecks }: VerdictProps) {
  const [tone, verdict] = STATUSES[health.status];
  const size = [
    `${health.reachedBrokers.length} of ${
      counted(health.brokerCount, "broker")
    } reached`,
    counted(health.topicCount, "topic"),
    counted(health.partitionCount, "partition"),
  ];
  const problems = health.problems.map((text) => ({
    text,
    href: link(text.includes("kq topic") ? "topics" : "brokers"),
  }));
  const stuck = (health.stuckGroups ?? []).map(({ group, summary }) => ({
    text: `group ${group} is stuck. ${summary}`,
    href: link("groups", { name: group }),
  }));
  const notChecked = [
    ...health.notChecked?.map(({ check }) => check) ?? [],
    ...failedChecks,
  ];
  return (
    <>
      <div class={`verdict ${tone}`} data-testid="verdict">
        <strong>{verdict}</strong>
        <p>{size.join(" · ")}</p>
        <Problems of={problems}>
          {notChecked.map((check) => (
            <li key={check}>Not checked: {visible(check)}.</li>
          ))}
        </Problems>
      </div>
      {stuck.length + others.length > 0 && (
        <div class="verdict warn">
          <h2>Also needs attention</h2>
          <Problems of={[...stuck, ...others]} />
        </div>
      )}
    </>
  );
}

function Problems(
  { of, children }: { of: readonly Problem[]; children?: ComponentChildren },
) {
  return (
    <ul>
      {of.map(({ text, href }, index) => {
        const [words, command] = visible(text).split(/ \((kq [a-z -]+)\)$/);
        return (
          <li key={index}>
            <a href={href}>{sentence(words)}</a>
            {command && <code>{command}</code>}
          </li>
        );
      })}
      {children}
    </ul>
  );
}
