// The page's requests to its broker.

import type { Call } from "../core/platform/base/command_call.ts";
import type {
  CallEvent,
  SessionInfo,
} from "../core/broker/features/console/call.ts";

/** In the tab's storage: unlike a cookie, it is not sent to other ports of the host. */
const SESSION_KEY = "kq-session";

/** The token of `kq console`. All tabs of this port share it, so that a link opens in a new tab. */
const TOKEN_KEY = "kq-token";

/** Dispatched on the window after a login or logout, or when the session ends. */
export const SESSION_CHANGED = "kq-session-changed";

/** The `detail` of that event, if the tab has dropped its session. */
export type SessionEnd = "logout" | "rejected";

/** The broker, or a proxy in front of it, has not delivered a result. The command may have run. */
export class NoResponseError extends Error {}

/** Announces a logout. A duplicated tab has the same session. */
const logouts = new BroadcastChannel("kq-logout");
logouts.onmessage = ({ data }) => {
  if (data === storedProof()) endSession("logout");
};

/** Aborted at a logout, so that no result of the session arrives afterwards. */
let sessionCalls = new AbortController();

/** Stores the token in the URL of `kq console`, and removes it from the address bar. The token of an earlier start is ignored. */
export async function takeToken(): Promise<void> {
  const token = /^#token=(\w+)$/.exec(location.hash)?.[1];
  if (token === undefined) return;
  try {
    await ask("session", {}, `Session ${token}`);
    localStorage.setItem(TOKEN_KEY, `Session ${token}`);
  } catch (error) {
    // A reload tries again.
    if (error instanceof NoResponseError) return;
  }
  history.replaceState(null, "", "#/");
  dispatchEvent(new Event(SESSION_CHANGED));
}

export async function sessionInfo(): Promise<SessionInfo> {
  return await (await ask("session", {})).json();
}

/** @param user `null` if the secret is a token. */
export async function logIn(
  user: string | null,
  secret: string,
): Promise<void> {
  const name = user?.replaceAll(":", "%3A");
  const pair = new TextEncoder().encode(`${name}:${secret}`);
  const proof = user === null
    ? `Bearer ${secret.trim()}`
    : `Basic ${btoa(String.fromCharCode(...pair))}`;
  const response = await ask("session", { method: "POST" }, proof);
  if (sessionStorage.getItem(SESSION_KEY) !== null) deleteSession();
  localStorage.removeItem(TOKEN_KEY);
  sessionStorage.setItem(SESSION_KEY, (await response.json()).authorization);
  dispatchEvent(new Event(SESSION_CHANGED));
}

export function logOut(): void {
  deleteSession();
  endSession("logout");
}

function deleteSession(): void {
  // An unresponsive broker must not keep the tab logged in.
  ask("session", { method: "DELETE", keepalive: true }).catch(() => {});
  logouts.postMessage(storedProof());
}

/**
 * Runs a command; each `out` is one whole line.
 *
 * @param onData Called for all that arrives, including the empty line that the broker sends every second.
 */
export async function* run(
  call: Call,
  signal: AbortSignal,
  onData: () => void,
): AsyncGenerator<CallEvent> {
  const proof = storedProof();
  const response = await ask("run", {
    method: "POST",
    body: JSON.stringify(call),
    signal: AbortSignal.any([signal, sessionCalls.signal]),
  });
  const reader = response.body!.pipeThrough(new TextDecoderStream())
    .getReader();
  const [eventLines, outputLines] = [lineSplitter(), lineSplitter()];
  try {
    for (;;) {
      const { value } = await reader.read().catch(noResponse);
      const lines = eventLines(value ?? noResponse());
      onData();
      for (const line of lines) {
        const event: CallEvent = JSON.parse(line);
        if ("hasSessionEnded" in event && proof === storedProof()) {
          endSession("rejected");
        }
        if ("out" in event) {
          yield* outputLines(event.out).map((out) => ({ out }));
        } else yield event;
        if ("exitCode" in event) return;
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

async function ask(
  path: string,
  init: RequestInit,
  proof?: string,
): Promise<Response> {
  const authorization = proof ?? storedProof();
  const headers = { "x-kq": "1", ...authorization && { authorization } };
  const response = await fetch(`api/${path}`, { ...init, headers }).catch(
    noResponse,
  );
  if (response.ok) return response;
  // The response may be to a request of an earlier session.
  const isCurrent = authorization !== null && authorization === storedProof();
  if (response.status === 401 && isCurrent) endSession("rejected");
  const text = (await response.text()).trim();
  throw response.status >= 500 ? new NoResponseError(text) : new Error(text);
}

function storedProof(): string | null {
  return sessionStorage.getItem(SESSION_KEY) ?? localStorage.getItem(TOKEN_KEY);
}

function endSession(detail: SessionEnd): void {
  localStorage.removeItem(TOKEN_KEY);
  sessionStorage.clear();
  if (detail === "logout") {
    sessionCalls.abort();
    sessionCalls = new AbortController();
    // The URL may hold a search.
    location.replace("#/");
  }
  dispatchEvent(new CustomEvent(SESSION_CHANGED, { detail }));
}

function noResponse(): never {
  throw new NoResponseError(
    "The broker that serves this page is not responding.",
  );
}

/** Returns a function that yields the non-empty lines completed by each further chunk of text. */
function lineSplitter(): (piece: string) => string[] {
  let rest = "";
  return (piece) => {
    const lines = piece.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    return lines.filter((line) => line !== "");
  };
}
