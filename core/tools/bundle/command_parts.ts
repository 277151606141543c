// The parts of a bundle that are the JSON output of a command.

import { concatBytes, decodeUtf8Lossy } from "../../platform/base/bytes.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { withOverrides } from "../cli/process_overrides.ts";
import { run } from "../cli/run.ts";
import { type Part, partOf } from "./part.ts";

interface CommandRow {
  readonly line: string;
  /** Its exit code 1 is a verdict on the cluster, if it has printed a result. */
  readonly isVerdict?: true;
  /** Where it can work: on kq brokers, or only with kq's controllers. */
  readonly needs?: "kq" | "controllers";
}

/** The bundle names the part instead, and says itself that it is incomplete. */
const ERROR_PREFIX = /^kq [a-z -]+: (the result is incomplete: )?/;

/** None of them prints a record, and none changes anything. */
const COMMANDS: Readonly<Record<string, CommandRow>> = {
  "health": { line: "cluster health", isVerdict: true },
  "events": { line: "cluster events", needs: "kq" },
  "cluster": { line: "cluster info" },
  "api-versions": { line: "cluster info --apis" },
  "brokers": { line: "broker list" },
  "traffic": { line: "broker history", needs: "kq" },
  "quorum": { line: "kraft status", isVerdict: true, needs: "controllers" },
  "losses": { line: "cluster losses", isVerdict: true, needs: "kq" },
  "topics": { line: "topic describe" },
  "log-dirs": { line: "log dirs" },
  "reassignments": { line: "reassign status" },
  "groups": { line: "group describe --all-groups" },
  "transactions": { line: "txn list" },
  "quotas": { line: "quota list" },
};

/** @param connection The flags that select the cluster. */
export function commandParts(
  context: CommandContext,
  connection: readonly string[],
  isKq: Promise<boolean>,
): Promise<Part[]> {
  return Promise.all(
    Object.entries(COMMANDS).map(([name, row]) =>
      partOf(name, async () => {
        const { exitCode, stdout, notes } = await capture(context, [
          ...row.line.split(" "),
          "--output=json",
          ...connection,
        ]);
        const content = stdout === "" ? undefined : JSON.parse(stdout);
        const isWhole = content !== undefined &&
          (exitCode === ExitCode.DONE || row.isVerdict);
        if (isWhole) return { content, notes };
        const errors = notes.filter((line) => line.startsWith("kq "))
          .map((line) => line.replace(ERROR_PREFIX, ""));
        return {
          content,
          notes,
          problem: errors.join("; ") ||
            `kq ${row.line} exited with ${exitCode}`,
          isUnsupported: row.needs === "controllers" ||
            (row.needs === "kq" && !await isKq),
        };
      })
    ),
  );
}

async function capture(
  { host, process, table }: CommandContext,
  words: readonly string[],
): Promise<{ exitCode: number; stdout: string; notes: string[] }> {
  const [stdout, stderr]: Uint8Array[][] = [[], []];
  const exitCode = await run(words, {
    host,
    table,
    process: withOverrides(process, {
      stdoutIsTerminal: false,
      stderrIsTerminal: false,
      writeStdout: (bytes) => Promise.resolve(void stdout.push(bytes.slice())),
      writeStderr: (bytes) => void stderr.push(bytes.slice()),
      // A signal ends the whole bundle.
      onSignal: () => () => {},
    }),
  });
  return {
    exitCode,
    stdout: decodeUtf8Lossy(concatBytes(stdout)),
    notes: decodeUtf8Lossy(concatBytes(stderr)).split("\n").filter(Boolean),
  };
}
