// The flag that each short form and alias stands for. A new flag must not take such a spelling.

import type { FlagRows } from "../../core/tools/cli/args/flags.ts";
import type { CommandEntry } from "../../core/tools/cli/command.ts";
import type { Offers } from "./offers.ts";

/** @param root The source tree of the kq to ask. */
export async function flagAliases(root: string): Promise<Offers> {
  const folder = `${root}core/tools/cli/args`;
  const { commands } = await import(`${root}commands/mod.ts`);
  const { allFlags } = await import(`${folder}/flags.ts`);
  const { flagNames } = await import(`${folder}/parse_args.ts`);
  const { kafkaFlag } = await import(`${folder}/kafka_flags.ts`);
  // Earlier releases do not export this table.
  const foreignNames = Deno.readTextFileSync(`${folder}/kafka_flags.ts`)
    .match(/(?<=^ {2}")[\w.-]+(?=":)/gm)!;
  const offers: { [call: string]: readonly string[] } = {};
  for (const { name, load } of commands as readonly CommandEntry[]) {
    const { args, flags } = (await load()).default;
    const rows: FlagRows = allFlags(flags);
    const known = [...Object.keys(rows), ...args.map(({ name }) => name)];
    // As in the parser, the first flag with a spelling wins, and other tools' spellings come last.
    const flagOf: { [spelling: string]: string | undefined } = {};
    for (const [flag, row] of Object.entries(rows)) {
      for (const spelling of flagNames(flag, row)) flagOf[spelling] ??= flag;
    }
    for (const foreign of foreignNames) {
      flagOf[`--${foreign}`] ??= kafkaFlag(foreign, known)?.same;
    }
    for (const flag of Object.keys(rows)) {
      const spellings = Object.keys(flagOf).filter((each) =>
        flagOf[each] === flag
      );
      if (spellings.length > 1) {
        offers[`kq ${name} ${spellings[0]}`] = spellings.slice(1);
      }
    }
  }
  return offers;
}
