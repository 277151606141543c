// Full-screen terminal mode. The terminal is restored however the program ends.

import { encodeUtf8 } from "../../base/bytes.ts";
import { isWindows } from "./system.ts";

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

interface Screen {
  size(): ScreenSize;
  /** Replaces the screen's content; lines that are too long are truncated. */
  show(lines: readonly string[]): void;
  /** Returns to the shell until it continues this process: Ctrl-Z is an ordinary key here. */
  suspend(): void;
  close(): void;
}

/** The alternate screen, without a cursor and without wrapping. */
const ENTER = "\x1b[?1049h\x1b[?25l\x1b[?7l";
const LEAVE = "\x1b[?7h\x1b[?25h\x1b[?1049l";

/**
 * Takes over the terminal; from then on, keys arrive on standard input as they are typed.
 *
 * @param redraw Called when the whole screen must be redrawn.
 */
export function openScreen(redraw: () => void): Screen {
  const leave = () => take(false);
  const signals = ([
    ["SIGWINCH", redraw],
    ["SIGCONT", () => (take(true), redraw())],
    // These signals would otherwise end the process without any cleanup.
    ["SIGHUP", () => Deno.exit(129)],
    ["SIGQUIT", () => Deno.exit(131)],
  ] as const).filter(([name]) => name !== "SIGCONT" || !isWindows());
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
      if (isWindows()) return;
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
    // The terminal is gone; the key reader will detect that.
  }
}

function write(text: string): void {
  try {
    for (let rest = encodeUtf8(text); rest.length > 0;) {
      rest = rest.subarray(Deno.stdout.writeSync(rest));
    }
  } catch {
    // As above.
  }
}
