// Full-screen terminal mode. The terminal is restored however the program ends.

import { encodeUtf8 } from "../../base/bytes.ts";

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

interface Screen {
  size(): ScreenSize;
  /** Replaces all that is shown; what is too long for a line is cut. */
  show(lines: readonly string[]): void;
  /** Goes back to the shell until that continues this process: Ctrl-Z is a key here. */
  suspend(): void;
  close(): void;
}

/** The alternate screen, without a cursor and without wrapping. */
const ENTER = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/**
 * Takes the terminal; keys come by standard input from then on, as they are typed.
 *
 * @param redraw Called when all has to be shown again.
 */
export function openScreen(redraw: () => void): Screen {
  const leave = () => take(false);
  const signals = [
    ["SIGWINCH", redraw],
    ["SIGCONT", () => (take(true), redraw())],
    // These would end the process without a word to anybody.
    ["SIGHUP", () => Deno.exit(129)],
    ["SIGQUIT", () => Deno.exit(131)],
  ] as const;
  const ends = ["unload", "error", "unhandledrejection"];
  for (const [name, run] of signals) Deno.addSignalListener(name, run);
  for (const name of ends) addEventListener(name, leave);
  take(true);
  return {
    size: () => {
      const { columns, rows } = Deno.consoleSize();
      return { columns: columns || 80, rows: rows || 24 };
    },
    show: (lines) =>
      write(lines.map((line, i) => `\x1b[${i + 1}H\x1b[K${line}`).join("")),
    suspend: () => {
      leave();
      Deno.kill(Deno.pid, "SIGTSTP");
      take(true);
    },
    close: () => {
      for (const [name, run] of signals) Deno.removeSignalListener(name, run);
      for (const name of ends) removeEventListener(name, leave);
      leave();
    },
  };
}

let isTaken = false;

function take(wanted: boolean): void {
  if (wanted !== isTaken) write(wanted ? ENTER : LEAVE);
  isTaken = wanted;
  try {
    Deno.stdin.setRaw(wanted);
  } catch {
    // The terminal has gone, which the reader of keys finds out.
  }
}

function write(text: string): void {
  try {
    for (let rest = encodeUtf8(text); rest.length > 0;) {
      rest = rest.subarray(Deno.stdout.writeSync(rest));
    }
  } catch {
    // The same.
  }
}
