// Decides which four-letter commands are served, and to which clients:
// `4lw.commands.whitelist`. If it is unset, localhost may use all of them and other
// hosts only those that are always enabled, because some reveal paths and sessions.
//
// The code of the commands is loaded on first use.

import type { CoordinatorConfig } from "../../platform/config/coordinator/coordinator_config.ts";
import { NOT_SERVING, type ServerView } from "./server_view.ts";

const WORDS: ReadonlySet<string> = new Set([
  ...["ruok", "srvr", "stat", "mntr", "cons", "crst", "srst", "conf", "envi"],
  ...["dump", "wchs", "wchc", "wchp", "dirs", "isro", "gtmk", "stmk", "hash"],
  "lsnr",
]);

/**
 * Returns the handler of four-letter commands.
 *
 * @param view The state to report; `null` while the server starts.
 * @returns The response, or `null` if the four letters are not a command.
 */
export function wordGate(
  view: () => ServerView | null,
  config: CoordinatorConfig,
): (word: string, peerHost: string) => Promise<string> | null {
  return (word, peerHost) => {
    if (!WORDS.has(word)) return null;
    if (!isAllowed(word, peerHost, config)) {
      return Promise.resolve(
        `${word} is not executed because it is not in the whitelist.\n`,
      );
    }
    const seen = view();
    if (seen === null) {
      return Promise.resolve(word === "ruok" ? "imok" : NOT_SERVING);
    }
    seen.service.received();
    return responseOf(seen, word);
  };
}

async function responseOf(view: ServerView, word: string): Promise<string> {
  const { runFourLetterWord } = await import("./four_letter_words.ts");
  return runFourLetterWord(view, word);
}

function isAllowed(
  word: string,
  peerHost: string,
  config: CoordinatorConfig,
): boolean {
  // Status checks use srvr, and read-only clients look for a writable server with isro.
  if (word === "srvr") return true;
  if (word === "isro" && config["readonlymode.enabled"]) return true;
  const allowed = config["4lw.commands.whitelist"];
  if (allowed !== null) return allowed.includes("*") || allowed.includes(word);
  return isLoopback(peerHost);
}

/** Whether an address is a loopback address. */
function isLoopback(host: string): boolean {
  return host === "::1" || /^(::ffff:)?127\./.test(host);
}
