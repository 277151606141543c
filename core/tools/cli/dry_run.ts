// Reports a dry run.

/** Every dry run prints a line that starts with this on standard error. */
export const DRY_RUN = "dry run:";

/** @param change What the command would do, such as `create user alice`. */
export function noteDryRun(
  { note }: { readonly note: (line: string) => void },
  change: string,
): void {
  note(`${DRY_RUN} would ${change}`);
}
