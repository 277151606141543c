// Reads the shared AWS files, `~/.aws/config` and `~/.aws/credentials`.
//
// Source: AWS SDKs and Tools Reference Guide, "Shared config and credentials files".

import { decodeUtf8Lossy } from "../base/bytes.ts";
import { type ClientHost, HostError } from "../host/host.ts";
import { ObjectStoreError } from "./object_store.ts";

/** Where an S3 store finds its settings. */
export interface AwsContext {
  readonly host: ClientHost;
  /** Reads an environment variable. */
  env(name: string): string | undefined;
}

/** A nested setting has a key such as `s3.addressing_style`. */
export type AwsSettings = ReadonlyMap<string, string>;

export class AwsFiles {
  /** Why a file at its default path was skipped; `null` if none was. */
  unreadable: string | null = null;
  readonly #context: AwsContext;
  /** By `KIND NAME`. */
  readonly #sections = new Map<string, Map<string, string>>();
  /** The part of each section that is in the credentials file. */
  readonly #credentials = new Map<AwsSettings, Map<string, string>>();

  /** @throws {ObjectStoreError} `misconfigured` if a file that a variable names cannot be read. */
  constructor(context: AwsContext) {
    this.#context = context;
    // The credentials file is read last, so its settings win.
    this.#parse(this.#read("AWS_CONFIG_FILE", "config"), false);
    this.#parse(this.#read("AWS_SHARED_CREDENTIALS_FILE", "credentials"), true);
  }

  /** A setting of a profile, if the credentials file has it. */
  credentialOf(profile: AwsSettings, key: string): string | undefined {
    return this.#credentials.get(profile)?.get(key);
  }

  /**
   * @param name If `null`: `AWS_PROFILE`, or `default`.
   * @throws {ObjectStoreError} `misconfigured` if a named profile does not exist.
   */
  profile(name: string | null): AwsSettings {
    const { env } = this.#context;
    name ??= env("AWS_PROFILE") || env("AWS_DEFAULT_PROFILE") || "default";
    return name === "default"
      ? this.#sections.get("profile default") ?? new Map()
      : this.section("profile", name);
  }

  /** @throws {ObjectStoreError} `misconfigured` if it does not exist. */
  section(
    kind: "profile" | "services" | "sso-session",
    name: string,
  ): AwsSettings {
    const settings = this.#sections.get(`${kind} ${name}`);
    if (settings !== undefined) return settings;
    throw new ObjectStoreError(
      "misconfigured",
      `the AWS ${kind} "${name}" is in neither the config file nor the credentials file` +
        (this.unreadable === null ? "" : ` (${this.unreadable})`),
    );
  }

  /** The configured endpoint of a service, such as `s3`; `undefined` for Amazon's. */
  endpointOf(service: string, profile: AwsSettings): string | undefined {
    const { env } = this.#context;
    if (isEnabled(this.#context, profile, "ignore_configured_endpoint_urls")) {
      return undefined;
    }
    const services = profile.get("services");
    return env(`AWS_ENDPOINT_URL_${service.toUpperCase()}`) ||
      env("AWS_ENDPOINT_URL") ||
      services &&
        this.section("services", services).get(`${service}.endpoint_url`) ||
      profile.get("endpoint_url");
  }

  #read(variable: string, file: string): string {
    const named = this.#context.env(variable);
    const path = expandHome(this.#context, named || `~/.aws/${file}`);
    if (path === null) return "";
    try {
      return decodeUtf8Lossy(this.#context.host.readFile(path));
    } catch (cause) {
      if (!(cause instanceof HostError)) throw cause;
      if (cause.kind === "notFound") return "";
      if (named) {
        throw new ObjectStoreError("misconfigured", cause.message, { cause });
      }
      this.unreadable = cause.message;
      return "";
    }
  }

  #parse(text: string, isCredentials: boolean): void {
    let section = new Map<string, string>();
    /** The last setting. Lines that are indented further belong to it. */
    let parent = { key: "", indent: Infinity };
    for (const line of text.split(/\r?\n/)) {
      const [, kind = "profile", name] =
        /^\s*\[\s*(?:(profile|services|sso-session)\s+)?["']?(.*?)["']?\s*\]/
          .exec(line) ?? [];
      if (name !== undefined) {
        section = this.#sections.get(`${kind} ${name}`) ?? new Map();
        this.#sections.set(`${kind} ${name}`, section);
        parent = { key: "", indent: Infinity };
        continue;
      }
      const [, indent, word, rest] = /^(\s*)([\w-]+)\s*[=:](.*)$/.exec(line) ??
        [];
      if (word === undefined) continue;
      let key = word.toLowerCase();
      if (indent.length > parent.indent) key = `${parent.key}.${key}`;
      else parent = { key, indent: indent.length };
      const value = rest.trim();
      if (value === "") continue;
      section.set(key, value);
      if (!isCredentials) continue;
      const part = this.#credentials.get(section) ?? new Map();
      this.#credentials.set(section, part.set(key, value));
    }
  }
}

/** A setting such as `ca_bundle`, from the variable `AWS_CA_BUNDLE` or else from the profile. */
export function settingOf(
  { env }: AwsContext,
  profile: AwsSettings,
  key: string,
): string | undefined {
  return env(variableOf(key)) || profile.get(key);
}

export function isEnabled(
  context: AwsContext,
  profile: AwsSettings,
  key: string,
): boolean {
  return settingOf(context, profile, key)?.toLowerCase() === "true";
}

export function variableOf(key: string): string {
  return (key.startsWith("aws_") ? key : `aws_${key}`).toUpperCase();
}

/** `null` for a path in the home directory if there is none. */
export function expandHome({ env }: AwsContext, path: string): string | null {
  if (!path.startsWith("~/")) return path;
  const home = env("HOME") ?? env("USERPROFILE");
  return home ? home + path.slice(1) : null;
}

const IDENTITY_VARIABLES =
  /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|(DEFAULT_)?PROFILE|WEB_IDENTITY_TOKEN_FILE|ROLE_ARN)$/;

/**
 * An environment whose identity comes from one credentials file.
 *
 * @throws {ObjectStoreError} `misconfigured` if the file is missing, or lacks the profile.
 */
export function envWithCredentialsFile(
  { host, env }: AwsContext,
  path: string,
  profile: string | null,
): AwsContext["env"] {
  const own = (name: string): string | undefined =>
    name === "AWS_SHARED_CREDENTIALS_FILE" ? path : undefined;
  if (new AwsFiles({ host, env: own }).profile(profile).size === 0) {
    throw new ObjectStoreError(
      "misconfigured",
      `the credentials file "${path}" is missing, or has no section [${
        profile ?? "default"
      }] with aws_access_key_id and aws_secret_access_key`,
    );
  }
  return (name) =>
    IDENTITY_VARIABLES.test(name) ? undefined : own(name) ?? env(name);
}
