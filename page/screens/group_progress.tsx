// The diagnosis of a group's lag, and the chart of that lag.

import { useMemo } from "preact/hooks";
import { count, visible } from "../format.ts";
import { Badge } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { Chart } from "../parts/chart.tsx";
import { useCall } from "../use_call.ts";

export interface Diagnosis {
  readonly kind: string;
  readonly summary: string;
  readonly nextStep: string | null;
  readonly isStalled: boolean;
}

interface Sample {
  readonly time: string;
  readonly lag: number | null;
}

const DAY_SECONDS = 86_400;
/** These may be what the application intends. */
const HARMLESS = ["unknown", "no-consumer", "started-at-end", "commits-rarely"];

export function DiagnosisBadge({ of }: { of: Diagnosis }) {
  const { kind, nextStep, isStalled, summary } = of;
  const tone = isStalled
    ? "bad"
    : HARMLESS.includes(kind)
    ? "plain"
    : nextStep === null
    ? "good"
    : "warn";
  return (
    <span title={visible(summary)}>
      <Badge tone={tone}>{kind.replaceAll("-", " ")}</Badge>
    </span>
  );
}

export function DiagnosisText({ of }: { of: Diagnosis }) {
  return (
    <p class="diagnosis">
      <strong>{visible(of.summary)}</strong> {visible(
        of.nextStep?.replace(
          "kq offset seek",
          "“past one record” under Reset offsets",
        ) ?? "",
      )}
    </p>
  );
}

export function LagChart({ group }: { group: string }) {
  const described = useCall<{ history?: readonly Sample[] }>({
    command: "group describe",
    args: [group],
    flags: { history: true, sample: "0s" },
  }, "minutely");
  const history = described.rows[0]?.history;
  const data = useMemo((): [number[], (number | null)[]] => [
    history?.map(({ time }) => Date.parse(time) / 1000) ?? [],
    history?.map(({ lag }) => lag) ?? [],
  ], [history]);
  return (
    <Card title="Lag, for up to 24 hours" of={described}>
      {history?.length
        ? (
          <Chart
            names={["Lag in offsets"]}
            data={data}
            marks={[]}
            spanSeconds={DAY_SECONDS}
            text={count}
          />
        )
        : history && (
          <p class="empty">
            No history. A coordinator keeps it for groups that had a consumer,
            and shows it to users who may describe all of the group's topics.
          </p>
        )}
    </Card>
  );
}
