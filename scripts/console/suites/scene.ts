// What the suites share.

import { equal } from "node:assert/strict";
import type { Locator } from "playwright-core";
import { runCommand } from "../../../core/testing/fixtures/command_world.ts";
import type { Tab } from "../browser.ts";

/** Runs a command that must succeed, and returns its output. */
export type Kq = (line: string, stdin?: string) => Promise<string>;

export interface Scene {
  readonly tab: Tab;
  /** The tab of a second user. */
  readonly other: Tab;
  readonly kq: Kq;
}

export interface Stage extends Omit<Scene, "kq"> {
  readonly executable: string;
  readonly folder: string;
  readonly ending: AsyncDisposableStack;
  steps<T>(
    scene: T,
    steps: readonly ((scene: T) => Promise<void>)[],
  ): Promise<void>;
}

export type Suite = (stage: Stage) => Promise<void>;

export function kqWith(...connection: string[]): Kq {
  return async (line, stdin = "") => {
    const { exitCode, stdout, stderr } = await runCommand(
      [...line.split(" "), ...connection],
      { stdin },
    );
    equal(exitCode, 0, `${line}: ${stderr}`);
    return stdout;
  };
}

export function button({ page }: Tab, name: string): Locator {
  return page.getByRole("button", { name, exact: true });
}

export async function recordCount(kq: Kq, topic: string): Promise<number> {
  return (await kq(`consume ${topic} --until-end -f .`)).length;
}

export const OUTDATED = "Nothing was changed, because the state is no longer";

export const AVRO = JSON.stringify({
  type: "record",
  name: "Invoice",
  fields: [{ name: "total", type: "long" }],
});
