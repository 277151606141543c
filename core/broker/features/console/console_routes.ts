// The console over HTTP:
//
//   GET    /, /page.js, …   the page; it holds nothing of the cluster
//   GET    /api/session     the current user
//   POST   /api/session     logs in; DELETE logs out
//   POST   /api/run         runs a command, and streams its output

import { decodeBase64, encodeUtf8 } from "../../../platform/base/bytes.ts";
import { type Logger } from "../../../platform/logging/logger.ts";
import {
  type Clock,
  HostError,
  type Process,
} from "../../../platform/host/host.ts";
import type { Page } from "../../../platform/host/page.ts";
import {
  type HttpReply,
  HttpStatusError,
  jsonReply,
} from "../../../platform/http/http_reply.ts";
import {
  expectMethod,
  type HttpRequest,
} from "../../../platform/http/http_request.ts";
import { callOf } from "./allowed_calls.ts";
import {
  type Call,
  type CallFlags,
  commandLine,
  CONSOLE_CLIENT_ID,
} from "../../../platform/base/command_call.ts";
import type { CallEvent, SessionInfo } from "./call.ts";
import { type HttpUsers, loginNeeded } from "../../auth/http_users.ts";
import { Runner } from "./runner.ts";
import {
  jobOf,
  jobWithSettings,
  shellFlags,
  type WayIn,
  wayInOf,
} from "./way_in.ts";
import { logAudit } from "../../../platform/logging/audit.ts";
import { hostOf } from "../../../platform/base/peer_host.ts";
import { isSameSecret } from "../../../platform/base/hash.ts";
import type { Secret } from "../../../platform/config/secret.ts";

/** What the console needs of the program that it is part of. */
export interface ConsoleProgram {
  readonly startAnother: Process["startAnother"];
  readonly page: () => Promise<Page>;
}

export interface ConsoleOptions extends ConsoleProgram {
  readonly clock: Clock;
  readonly brokerId: number | null;
  /** In `kq console`: the connection of all visitors, as client settings and as flags. */
  readonly connection?: {
    /** Every request to the API must have it. */
    readonly token: Secret;
    readonly settings: readonly string[];
    readonly flags: CallFlags;
    readonly registryUrl?: string;
  };
  readonly mayWrite: boolean;
  readonly users: HttpUsers;
  readonly waysIn: () => readonly WayIn[];
  readonly logger: Logger;
}

/** The methods of each path. All other paths are the page's files. */
export const CONSOLE_API: ReadonlyMap<string, readonly string[]> = new Map([
  ["/api/run", ["POST"]],
  ["/api/session", ["GET", "POST", "DELETE"]],
]);

/** A user who rotates their own password needs the result, so a change has this long to finish. */
const CHANGE_GRACE_MS = 30_000;

const PAGE_HEADERS = {
  "Content-Security-Policy":
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
};

export class ConsoleRoutes {
  readonly #options: ConsoleOptions;
  readonly #runner: Runner;

  constructor(options: ConsoleOptions) {
    this.#options = options;
    this.#runner = new Runner(options);
  }

  /** @param needsLogin False if visitors may stay anonymous. */
  async respond(request: HttpRequest, needsLogin: boolean): Promise<HttpReply> {
    try {
      const methods = CONSOLE_API.get(request.path);
      if (methods !== undefined) {
        const { connection } = this.#options;
        if (connection !== undefined) requireToken(request, connection.token);
        expectMethod(request, ...methods);
        return await (request.path === "/api/run"
          ? this.#run(request, needsLogin)
          : this.#session(request, needsLogin));
      }
      // It starts while the browser loads the page.
      if (request.path === "/" && !needsLogin) this.#runner.start();
      return pageFile(await this.#options.page(), request);
    } catch (error) {
      throw error instanceof HostError
        ? new HttpStatusError(503, error.message)
        : error;
    }
  }

  close(): void {
    this.#runner.stop();
  }

  async #session(
    request: HttpRequest,
    needsLogin: boolean,
  ): Promise<HttpReply> {
    const { users, brokerId, mayWrite, connection } = this.#options;
    if (request.method === "POST") {
      return jsonReply(200, { authorization: await users.logIn(request) });
    }
    if (request.method === "DELETE") {
      users.logOut(request);
      return jsonReply(200, {});
    }
    const visitor = await this.#visitor(request, needsLogin);
    const info: SessionInfo = {
      logins: users.logins,
      visit: visitor && {
        user: visitor.user?.name ?? null,
        brokerId,
        mayWrite,
        flags: visitor.flags,
        registryUrl: connection?.registryUrl?.replaceAll(/\/\/[^/]*@/g, "//"),
      },
    };
    return jsonReply(200, info);
  }

  async #run(request: HttpRequest, needsLogin: boolean): Promise<HttpReply> {
    const visitor = await this.#visitor(request, needsLogin);
    if (visitor === null) throw loginNeeded(request);
    const call = callOf(request.body);
    if (call.writes && !this.#options.mayWrite) {
      throw new HttpStatusError(
        403,
        `This console only reads: ${
          this.#options.brokerId === null
            ? "kq console --write"
            : "http.console=write"
        } lets it change things.`,
      );
    }
    if (call.writes && request.headers.get("x-kq") !== "1") {
      throw new HttpStatusError(403, 'A change needs the header "x-kq: 1".');
    }
    if (this.#runner.isFull) {
      throw new HttpStatusError(
        429,
        "The console runs too many commands at once: try again.",
      );
    }
    this.#runner.start();
    if (call.writes) {
      // The command's own requests come from the broker's address.
      logAudit(this.#options.logger, {
        principal: `User:${visitor.user?.name ?? "ANONYMOUS"}`,
        address: hostOf(request.peer),
        client: CONSOLE_CLIENT_ID,
        action: "console.run",
        resource: call.args?.[0] ?? "",
        after: { command: commandLine({ ...call, input: undefined }) },
        result: "submitted",
      });
    }
    const body = whileAuthenticated(
      this.#runner.run(visitor.jobOf(call)),
      this.#options.users.verifier(request, call.writes ? CHANGE_GRACE_MS : 0),
    );
    return { status: 200, type: "application/x-ndjson", body };
  }

  /** `null` if the visitor must log in first. */
  async #visitor(request: HttpRequest, needsLogin: boolean) {
    const { connection } = this.#options;
    if (connection !== undefined) {
      const { flags, settings, registryUrl } = connection;
      return {
        user: null,
        flags,
        jobOf: (call: Call) => jobWithSettings(call, settings, registryUrl),
      };
    }
    const user = await this.#options.users.of(request);
    if (user === null && needsLogin) return null;
    const way = wayInOf(this.#options.waysIn(), user);
    return way === undefined ? null : {
      user,
      flags: shellFlags(way),
      jobOf: (call: Call) => jobOf(call, way, user),
    };
  }
}

/** Stops a job when its user may no longer run it. A job has a line at least every second. */
async function* whileAuthenticated(
  lines: AsyncIterable<string>,
  verify: () => Promise<void>,
): AsyncGenerator<string> {
  try {
    for await (const line of lines) {
      await verify();
      yield line;
    }
  } catch (error) {
    if (!(error instanceof HttpStatusError)) throw error;
    const last: CallEvent[] = [{ err: `${error.message}\n` }, {
      exitCode: 1,
      isLost: true,
      ...error.status === 401 && { hasSessionEnded: true },
    }];
    yield* last.map((event) => `${JSON.stringify(event)}\n`);
  }
}

/** @throws {HttpStatusError} Unless the request has the token of `kq console`. The page sends it as its session. */
function requireToken({ headers }: HttpRequest, token: Secret): void {
  const [, given = ""] =
    /^(?:bearer|session) +(\S+)$/i.exec(headers.get("authorization") ?? "") ??
      [];
  if (isSameSecret(encodeUtf8(given), encodeUtf8(token.reveal()))) return;
  throw new HttpStatusError(
    401,
    "This console needs its token: open the URL that kq console printed at its start.",
    { "WWW-Authenticate": 'Bearer realm="kq"' },
  );
}

function pageFile(page: Page, request: HttpRequest): HttpReply {
  if (!Object.hasOwn(page, request.path)) {
    throw new HttpStatusError(
      404,
      "Available paths: the console at /, /metrics, /jolokia, /livez and " +
        "/readyz.",
    );
  }
  expectMethod(request, "GET");
  const { type, gzipped } = page[request.path];
  const body = decodeBase64(gzipped);
  return /\bgzip\b/.test(request.headers.get("accept-encoding") ?? "")
    ? {
      status: 200,
      type,
      headers: { ...PAGE_HEADERS, "Content-Encoding": "gzip" },
      body,
    }
    : {
      status: 200,
      type,
      headers: PAGE_HEADERS,
      body: process.getBuiltinModule("node:zlib").gunzipSync(body),
    };
}
