// Selects a script's action, and checks the other flags against what that action declares.

import { generalFlags } from "../../core/tools/cli/args/flags.ts";
import {
  type FlagName,
  givenFlags,
  rejectFlags,
  warnIgnored,
} from "../../core/tools/cli/args/ignored_flags.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";

/** The flags of one action. Any other flag gets a warning. */
interface ActionRow<F> {
  /** The flags that the action applies, or checks by itself. */
  readonly uses: readonly FlagName<F>[];
  /** The flags that it would be wrong to ignore. */
  readonly rejects?:
    readonly (readonly [names: readonly FlagName<F>[], advice: string])[];
}

export type ActionFlags<F, A extends string = string> = Readonly<
  Record<A, ActionRow<F>>
>;

/** The names of flag rows, or of actions. */
export function keysOf<T extends object>(rows: T): FlagName<T>[] {
  return Object.keys(rows) as FlagName<T>[];
}

/** @throws {UsageError} Unless exactly one of these flags is given. */
export function oneOf<F, const K extends FlagName<F>>(
  flags: F,
  names: readonly K[],
): K {
  const given = givenFlags(flags, names);
  if (given.length === 1) return given[0];
  throw new UsageError(
    `specify exactly one of ${names.map((name) => `--${name}`).join(", ")}`,
  );
}

/** The action that a flag selects, such as `--list`. @throws {UsageError} */
export function actionOfFlags<F extends object, A extends FlagName<F>>(
  context: CommandContext,
  flags: F,
  actions: ActionFlags<NoInfer<F>, A>,
): A {
  const action = oneOf(flags, keysOf(actions));
  const { uses, rejects } = actions[action];
  checkFlags(context, flags, `with --${action}`, {
    uses: [action, ...uses],
    rejects,
  });
  return action;
}

/** The action that an argument selects, such as `describe`. @throws {UsageError} */
export function actionOfWord<F extends object, A extends string>(
  context: CommandContext,
  flags: F,
  actions: ActionFlags<NoInfer<F>, A>,
  word: string,
): A {
  const names = keysOf(actions);
  const action = names.find((name) => name === word);
  if (action === undefined) {
    throw new UsageError(
      `expected one of ${names.join(", ")}, got ${JSON.stringify(word)}`,
    );
  }
  checkFlags(context, flags, `with ${action}`, actions[action]);
  return action;
}

function checkFlags<F extends object>(
  context: CommandContext,
  flags: F,
  condition: string,
  { uses, rejects = [] }: ActionRow<F>,
): void {
  for (const [names, advice] of rejects) {
    rejectFlags(flags, names, condition, advice);
  }
  const unused = keysOf(flags).filter((name) =>
    !uses.includes(name) && !(name in generalFlags)
  );
  warnIgnored(context, flags, unused, condition);
}
