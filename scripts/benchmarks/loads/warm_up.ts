// Repeats a load until a server's rate stops rising.

const WARM_SECONDS_MAX = Number(Deno.env.get("KQ_BENCH_WARM_SECONDS") ?? 600);
const KAFKA_WARM_SECONDS_MAX = Number(
  Deno.env.get("KQ_BENCH_KAFKA_WARM_SECONDS") ?? WARM_SECONDS_MAX,
);
const WINDOWS_MIN = 15;
const GAIN_MAX = 1.03;

/**
 * Whether the last third of the windows gained less than 3 % on the third before it.
 * Single windows do not show this: a JVM rises for minutes, by less per window than the noise.
 */
export function hasStoppedRising(rates: readonly number[]): boolean {
  if (rates.length < WINDOWS_MIN) return false;
  const third = Math.floor(rates.length / 3);
  const total = (start: number, end?: number): number =>
    rates.slice(start, end).reduce((sum, rate) => sum + rate);
  return total(-third) <= GAIN_MAX * total(-2 * third, -third);
}

/** @returns A sentence for the report. */
export async function warmUp(
  target: { readonly label: string; readonly name?: string },
  measureRate: (seconds: number) => Promise<number>,
  windowSeconds: number = target.name === "kafka" ? 6 : 1,
): Promise<string> {
  const rates: number[] = [];
  const seconds = (): number => rates.length * windowSeconds;
  const secondsMax = target.name === "kafka"
    ? KAFKA_WARM_SECONDS_MAX
    : WARM_SECONDS_MAX;
  while (!hasStoppedRising(rates) && seconds() < secondsMax) {
    rates.push(Math.round(await measureRate(windowSeconds)));
  }
  const verdict = hasStoppedRising(rates)
    ? ""
    : " **The rate may still rise.**";
  const series = rates.join(", ");
  return `Warm-up of ${target.label}: ${seconds()} s, at ${series} per second.${verdict}`;
}
