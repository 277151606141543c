// The timeout of the records that a command sends.

/** The settings that limit each other. */
export const TIMEOUT_KEYS: readonly string[] = [
  "delivery.timeout.ms",
  "request.timeout.ms",
  "linger.ms",
];

/** `--timeout` also applies to in-flight records. */
export function setDeliveryTimeout(
  config: Map<string, string>,
  timeoutMs: number | undefined,
): void {
  if (timeoutMs === undefined || TIMEOUT_KEYS.some((key) => config.has(key))) {
    return;
  }
  config.set("delivery.timeout.ms", `${Math.max(timeoutMs, 1)}`);
  config.set(
    "request.timeout.ms",
    `${Math.max(Math.min(timeoutMs, 30_000), 1)}`,
  );
}
