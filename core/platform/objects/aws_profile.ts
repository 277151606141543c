// Reads one profile from the shared AWS files, `~/.aws/config` and `~/.aws/credentials`.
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

/**
 * The settings of a profile; those in the credentials file win.
 *
 * @param name If `null`: `AWS_PROFILE`, or `default`.
 * @throws {ObjectStoreError} `misconfigured` if a named profile does not exist.
 */
export function readProfile(
  context: AwsContext,
  name: string | null,
): ReadonlyMap<string, string> {
  const { env } = context;
  const profile = name ?? (env("AWS_PROFILE") || "default");
  const home = env("HOME") ?? env("USERPROFILE");
  const sections = [
    ["AWS_CONFIG_FILE", "config"],
    ["AWS_SHARED_CREDENTIALS_FILE", "credentials"],
  ].flatMap(([variable, file]) => {
    const path = env(variable) || (home && `${home}/.aws/${file}`);
    return path ? sectionsOf(readOptional(context, path), profile) : [];
  });
  if (sections.length === 0 && profile !== "default") {
    throw new ObjectStoreError(
      "misconfigured",
      `the AWS profile "${profile}" is in neither the config file nor the credentials file`,
    );
  }
  return new Map(sections.flat());
}

function readOptional({ host }: AwsContext, path: string): string {
  try {
    return decodeUtf8Lossy(host.readFile(path));
  } catch (cause) {
    if (!(cause instanceof HostError)) throw cause;
    if (cause.kind === "notFound") return "";
    throw new ObjectStoreError("misconfigured", cause.message, { cause });
  }
}

function sectionsOf(text: string, profile: string): [string, string][][] {
  const sections: [string, string][][] = [];
  let current: [string, string][] | null = null;
  for (const line of text.split(/\r?\n/)) {
    const title = /^\s*\[\s*(?:profile\s+)?(.*?)\s*\]/.exec(line)?.[1];
    if (title !== undefined) {
      current = title === profile ? [] : null;
      if (current !== null) sections.push(current);
    }
    const [, key, value] = /^(\w+)\s*=\s*(.*?)\s*$/.exec(line) ?? [];
    if (value) current?.push([key.toLowerCase(), value]);
  }
  return sections;
}
