// `--rate`: a limit for the bytes that a command moves.

import type { CommandContext } from "../cli/command.ts";
import { parseRate } from "../cli/expressions/rate_expression.ts";
import { UsageError } from "../cli/usage_error.ts";
import { RateLimit } from "./rate_limit.ts";

const RATE_MIN = 1024;

export function rateLimitOf(
  { host }: CommandContext,
  text: string | undefined,
): RateLimit {
  const rate = text === undefined ? Infinity : parseRate(text);
  if (rate !== null && rate >= RATE_MIN) return new RateLimit(host.clock, rate);
  throw new UsageError(
    `--rate: expected at least ${RATE_MIN} bytes per second, such as 30MB/s, ` +
      `got ${JSON.stringify(text)}`,
  );
}
