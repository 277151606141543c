// A terminal's prompt through Node's readline. It owns the terminal while it is open,
// so Ctrl-C is an ordinary key and does not end the process.

import type { Prompt, PromptOptions } from "../prompt.ts";

export function openPrompt({ words, history }: PromptOptions): Prompt {
  const { createInterface } = process.getBuiltinModule("node:readline");
  const reader = createInterface({
    input: process.stdin,
    output: process.stdout,
    history: history.toReversed(),
    historySize: 1000,
    removeHistoryDuplicates: true,
    completer(line: string): [string[], string] {
      const begun = /\w*$/.exec(line)![0];
      const found = begun === ""
        ? []
        : words().filter((word) =>
          word.toUpperCase().startsWith(begun.toUpperCase())
        );
      // The typed text stays, and the completion follows its case.
      const isSmall = begun === begun.toLowerCase();
      const rests = found.map((word) =>
        (isSmall ? word.toLowerCase() : word.toUpperCase()).slice(begun.length)
      );
      return [[...new Set(rests)].map((rest) => begun + rest), begun];
    },
  });
  const lines: string[] = [];
  let waiting: ((line: string | null) => void) | null = null;
  let isClosed = false;
  reader.on("line", (line) => {
    if (waiting === null) lines.push(line);
    else waiting(line);
    waiting = null;
  });
  reader.on("close", () => {
    isClosed = true;
    waiting?.(null);
    waiting = null;
  });
  const prompt: Prompt = {
    ask(text) {
      const next = lines.shift();
      if (next !== undefined) return Promise.resolve(next);
      if (isClosed) return Promise.resolve(null);
      reader.setPrompt(text);
      reader.prompt();
      return new Promise((resolve) => waiting = resolve);
    },
    onInterrupt() {},
    close: () => reader.close(),
  };
  reader.on("SIGINT", () => {
    prompt.onInterrupt();
    if (waiting === null) return;
    // Discards what was typed so far.
    reader.write(null, { ctrl: true, name: "u" });
    waiting("\x03");
    waiting = null;
  });
  return prompt;
}

/** The width of standard output, if it is a terminal. */
export function terminalWidth(): number {
  return process.stdout.columns || 80;
}
