// A client of any schema registry with Confluent's REST API.

import { withUnknownOutcome } from "../../../platform/base/change_outcome.ts";
import { mayHaveArrived } from "../../../platform/http/lost_response.ts";
import {
  type ChangeObserver,
  type Clock,
  HostError,
} from "../../../platform/host/host.ts";
import type { AskHttp } from "../../../platform/host/http.ts";
import { RegistryUnavailableError, SchemaError } from "../errors.ts";
import { jsonObject } from "../exact_json.ts";
import { bodyText } from "../../../platform/http/body_text.ts";
import {
  type Registry,
  REGISTRY_TYPE,
  type SchemaJson,
  type SchemaVersion,
} from "./registry.ts";
import { RegistryError } from "./registry_rules.ts";
import { contextOf, DEFAULT_CONTEXT, withReferencesIn } from "./contexts.ts";

const TIMEOUT_MS = 10_000;

const CHANGE_ADVICE =
  "check with kq schema list; repeating is safe for the same schema or version";

/** HTTP 408 or 429: the server has not processed the request, and a retry may succeed. */
class RegistryBusyError extends RegistryUnavailableError {
  override isBusy = true;
}

function mayHaveTakenEffect(error: Error): boolean {
  return error instanceof RegistryUnavailableError &&
    !(error instanceof RegistryBusyError) && mayHaveArrived(error);
}

const pathOf = (subject: string) => `subjects/${encodeURIComponent(subject)}`;

/** Lookups and compatibility checks use POST too. */
function isChange(method: string, path: string): boolean {
  return method === "POST"
    ? /^subjects\/[^/]+\/versions/.test(path)
    : method !== "GET";
}

export class HttpRegistry implements Registry {
  readonly #urls: readonly URL[];
  /** The server that responded last. It is tried first. */
  #url: URL;
  readonly #ask: AskHttp;
  readonly #clock: Clock;
  readonly #changes: ChangeObserver | undefined;

  /**
   * @param urls Servers of one registry.
   * @param retrying Runs each request, and may repeat it.
   */
  constructor(
    urls: readonly URL[],
    ask: AskHttp,
    clock: Clock,
    changes?: ChangeObserver,
    private readonly retrying: <T>(send: () => Promise<T>) => Promise<T> = (
      send,
    ) => send(),
  ) {
    this.#urls = urls.map(({ href }) => new URL(href.replace(/\/*$/, "/")));
    this.#url = this.#urls[0];
    this.#ask = ask;
    this.#clock = clock;
    this.#changes = changes;
  }

  async byId(id: number, subject?: string): Promise<SchemaJson | null> {
    const find = (scope: string) =>
      this.#find<SchemaVersion>(
        "GET",
        `schemas/ids/${id}${scope && `?subject=${encodeURIComponent(scope)}`}`,
      );
    // Karapace does not find an id that the given subject lacks. The second lookup stays in the
    // subject's context, because the id may belong to another schema elsewhere.
    const context = contextOf(subject ?? null);
    const json = (subject && await find(subject)) ||
      await find(context === DEFAULT_CONTEXT ? "" : `:${context}:`);
    return json && withReferencesIn(json, contextOf(json.subject ?? null));
  }

  async version(
    subject: string,
    version: number | "latest",
  ): Promise<SchemaVersion | null> {
    // Other schemas may refer to a deleted version.
    const query = version === "latest" ? "" : "?deleted=true";
    const json = await this.#find<SchemaVersion>(
      "GET",
      `${pathOf(subject)}/versions/${version}${query}`,
    );
    return json && withReferencesIn(json, contextOf(json.subject ?? subject));
  }

  async ids(subject: string): Promise<number[]> {
    const numbers =
      await this.#find<number[]>("GET", `${pathOf(subject)}/versions`) ?? [];
    const versions = await Promise.all(
      numbers.map((number) => this.version(subject, number)),
    );
    return versions.flatMap((version) => version?.id ?? []);
  }

  async subjects(id: number): Promise<string[]> {
    const uses = await this.#find<{ subject: string }[]>(
      "GET",
      `schemas/ids/${id}/versions`,
    );
    return uses?.map(({ subject }) => subject) ?? [];
  }

  async register(subject: string, schema: SchemaJson): Promise<number> {
    // A lookup needs no write permission.
    const known =
      await this.#find<SchemaVersion>("POST", pathOf(subject), schema) ??
        await this.#find<SchemaVersion>(
          "POST",
          `${pathOf(subject)}/versions`,
          schema,
        );
    if (typeof known?.id === "number") return known.id;
    throw new HostError(
      "other",
      `${this.#url.origin} gave no id for a schema of ${subject}`,
    );
  }

  remove(subject: string): Promise<unknown> {
    return this.#find("DELETE", pathOf(subject));
  }

  /** @returns `null` if the subject, version or schema does not exist. */
  #find<T>(method: string, path: string, body?: unknown): Promise<T | null> {
    return this.request<T>(method, path, body).catch((error) => {
      if (!(error instanceof RegistryError)) throw error;
      if (String(error.code).startsWith("404")) return null;
      const message =
        `${this.#url.origin} rejected ${method} /${path}: ${error.message}`;
      // A posted schema is invalid or incompatible, and a retry does not help.
      throw method === "POST"
        ? new SchemaError(message)
        : new HostError("other", message);
    });
  }

  /**
   * Tries each server until one responds. A request whose response is lost may be applied twice.
   *
   * @throws {RegistryError} For the registry's own errors 404xx, 409 and 422xx.
   */
  async request<T>(
    method: string,
    path: string,
    body: unknown = null,
  ): Promise<T> {
    const latest = /^(.*\/versions\/)(?:latest|-1)(\?.*)?$/.exec(path);
    if (method === "DELETE" && latest !== null) {
      // Deleting "latest" twice would delete two versions.
      const [, versions, query = ""] = latest;
      const { version } = await this.request<SchemaVersion>(
        "GET",
        `${versions}latest?deleted=${query.includes("permanent=true")}`,
      );
      path = versions + version + query;
    }
    const failures: Error[] = [];
    let isInFlight = true;
    const change = {
      get pendingAdvice(): string | null {
        return isChange(method, path) &&
            (isInFlight || failures.some(mayHaveTakenEffect))
          ? CHANGE_ADVICE
          : null;
      },
    };
    this.#changes?.calls.add(change);
    try {
      const result = await this.retrying(() =>
        this.#sendToAny<T>(method, path, body, failures)
      );
      this.#changes?.calls.delete(change);
      return result;
    } catch (error) {
      isInFlight = false;
      if (change.pendingAdvice !== null) {
        throw withUnknownOutcome(error as Error, CHANGE_ADVICE);
      }
      this.#changes?.calls.delete(change);
      throw error;
    }
  }

  /** @param failures Receives the error of each server that fails. */
  async #sendToAny<T>(
    method: string,
    path: string,
    body: unknown,
    failures: Error[],
  ): Promise<T> {
    for (const url of new Set([this.#url, ...this.#urls])) {
      try {
        this.#url = url;
        return await this.#send<T>(url, method, path, body);
      } catch (error) {
        failures.push(error as Error);
        if (error instanceof RegistryError || this.#urls.length === 1) {
          throw error;
        }
      }
    }
    const last = failures.slice(-this.#urls.length);
    const outages = last.filter((error) =>
      error instanceof RegistryUnavailableError
    );
    const message = `no schema registry is available: ${
      last.map(({ message }) => message).join("; ")
    }`;
    if (outages.length === 0) throw new HostError("other", message);
    throw Object.assign(new RegistryUnavailableError("other", message), {
      isBusy: outages.some(({ isBusy }) => isBusy),
    });
  }

  async #send<T>(
    url: URL,
    method: string,
    path: string,
    body: unknown,
  ): Promise<T> {
    const late = new AbortController();
    const cancel = this.#clock.after(TIMEOUT_MS, () => late.abort());
    let status = 0;
    try {
      const response = await this.#ask({
        method,
        url: new URL(path, url),
        headers: {
          "content-type": REGISTRY_TYPE,
          accept: `${REGISTRY_TYPE}, application/json`,
        },
        body: body === null ? null : JSON.stringify(body),
        signal: late.signal,
      });
      const text = await bodyText(response.body);
      if (response.status === 200 && /^\d+\s*$/.test(text)) {
        return Number(text) as T;
      }
      const json = jsonObject(text);
      if (response.status === 200 && json !== null) return json as T;
      // A plain 404 is a wrong address, and says nothing of a schema.
      const code = Number(json?.error_code);
      if (
        response.status === 404
          ? code > 40400
          : code > 0 && [409, 422].includes(response.status)
      ) {
        throw new RegistryError(code, String(json?.message));
      }
      status = response.status;
      const isBusy = [408, 429].includes(response.status);
      const reason = json?.message ??
        "the response is not from a schema registry";
      throw new (isBusy ? RegistryBusyError : HostError)(
        "other",
        `${url.origin} answered ${method} /${path} with ${response.status}: ${reason}`,
      );
    } catch (error) {
      if (!late.signal.aborted) {
        if (
          status > 0 && status < 500 || !(error instanceof HostError) ||
          error.kind === "untrusted"
        ) throw error;
        throw Object.assign(
          new RegistryUnavailableError(error.kind, error.message, {
            cause: error.cause,
          }),
          { isBusy: [500, 502, 503, 504].includes(status) },
        );
      }
      throw new RegistryUnavailableError(
        "other",
        `${url.origin} did not respond to ${method} /${path} within ${TIMEOUT_MS} ms`,
      );
    } finally {
      cancel();
    }
  }
}
