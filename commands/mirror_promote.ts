// kq mirror promote

import { command } from "../core/cli/command.ts";
import { ExitCode } from "../core/cli/exit_code.ts";
import { outputFlags } from "../core/cli/flags.ts";
import { printable, printRows } from "../core/cli/rows.ts";
import { formatMoment } from "../core/cli/time_expression.ts";
import { ExitError } from "../core/cli/usage_error.ts";
import { sum } from "../core/mirror/link.ts";
import { Promotion } from "../core/mirror/promotion.ts";
import { isConfirmed } from "./_admin.ts";
import {
  askingFlags,
  fileArgument,
  flowsOf,
  lookFlags,
  onlyFlow,
  withSurveys,
} from "./_mirror.ts";

export default command({
  details:
    "Fails over: copies stop following their source, which may be gone, and take records\n" +
    "from clients. Shows what is lost and the most that groups read again, then asks on a\n" +
    "terminal, and needs --yes elsewhere.",
  args: [fileArgument],
  flags: { ...askingFlags, ...lookFlags, ...outputFlags },
  examples: [
    "kq mirror promote mm2.properties --dry-run",
    "kq mirror promote --from east:9092 --to west:9092 -t orders --yes",
  ],
  run: (context, { flags, args }) =>
    withSurveys(
      context,
      onlyFlow(flowsOf(context, flags, args[0])),
      flags,
      async ([{ link, topics, sourceError }]) => {
        const { source: { alias: source }, target: { alias: target } } =
          link.flow;
        const copies = topics.filter((each) => each.isCopied);
        if (copies.length === 0) {
          throw new ExitError(
            ExitCode.NOT_FOUND,
            `${target} has no copy of a topic of ${source}`,
          );
        }
        for (
          const { topic } of topics.filter((each) => !each.isCopied)
        ) {
          context.note(
            `${topic} has no copy at ${target}: all of it stays behind`,
          );
        }
        const promotion = new Promotion(
          link,
          copies.filter(({ state }) => state !== "promoted"),
        );
        const costs = await promotion.costs();
        await printRows(context.out, flags.output, {
          columns: [
            { field: "topic" },
            { field: "copy" },
            { field: "lost" },
            { field: "abortedTransactions" },
            { field: "groups" },
            { field: "readAgainAtMost" },
            { field: "readAgainByGroup", wide: true },
          ],
          nameField: "copy",
          rows: costs.map(({ mirrored, lost, aborted, readAgain }) => ({
            topic: mirrored.topic,
            copy: mirrored.copyName,
            lost,
            mayLoseMore: sourceError !== null,
            abortedTransactions: aborted,
            groups: [...readAgain.keys()],
            readAgainAtMost: sum([...readAgain.values()]),
            readAgainByGroup: Object.fromEntries(readAgain),
          })),
        });
        await context.out.flush();
        if (costs.length === 0) {
          return context.note("the copies are promoted already");
        }
        const { heardMs } = promotion;
        context.note(
          sourceError === null
            ? `${source} is up: what is written there from now on is lost too, so stop its producers first`
            : `${source} does not answer: what it took after ${
              heardMs === null
                ? "the mirror last heard it"
                : formatMoment(heardMs)
            } may be lost too`,
        );
        if (
          flags["dry-run"] ||
          !await isConfirmed(
            context,
            flags.yes,
            `Promote these copies at ${target}?`,
          )
        ) return;
        for (const group of await promotion.run()) {
          context.note(
            printable(
              `group ${group} has members at ${target} already, and keeps its offsets there`,
            ),
          );
        }
        context.note(`promoted: clients may go on at ${target}`);
      },
    ),
});
