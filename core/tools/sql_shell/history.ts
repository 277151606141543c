// The shell's history, kept between sessions.

import { decodeUtf8Lossy, encodeUtf8 } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { HostError } from "../../platform/host/host.ts";

const LINES_MAX = 1000;

export class ShellHistory {
  readonly lines: string[] = [];
  readonly #context: CommandContext;
  #path: string | null;

  constructor(context: CommandContext) {
    this.#context = context;
    const { process, host } = context;
    const folder = `${
      process.env("XDG_STATE_HOME") ||
      `${process.env("HOME") ?? ""}/.local/state`
    }/kq`;
    this.#path = `${folder}/sql_history`;
    this.#try((path) => {
      host.disk.makeDirectory(folder);
      if (host.disk.stat(path) === null) host.disk.open(path, "secret").close();
      this.lines.push(
        ...decodeUtf8Lossy(host.readFile(path)).split("\n").slice(
          -LINES_MAX,
          -1,
        ),
      );
    });
  }

  add(line: string): void {
    const hasPassword = /:\/\/\S*@/.test(line);
    if (line.trim() === "" || line === this.lines.at(-1) || hasPassword) return;
    this.lines.push(line);
    this.#try((path) => {
      const file = this.#context.host.disk.open(path, "write");
      try {
        file.writeAt(encodeUtf8(`${line}\n`), file.size());
      } finally {
        file.close();
      }
    });
  }

  #try(use: (path: string) => void): void {
    try {
      if (this.#path !== null) use(this.#path);
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      this.#context.note(`the history is not kept: ${error.message}`);
      this.#path = null;
    }
  }
}
