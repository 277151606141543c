// Finds AWS credentials. The first source that is configured wins:
//
//   1. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, unless the URL names a profile
//   2. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, likewise
//   3. the profile: a role, single sign-on, keys, or a process
//   4. the container agent of ECS or EKS
//   5. the EC2 instance profile, unless AWS_EC2_METADATA_DISABLED is true
//
// AWS's own packages are not used: they read the process's environment and files and open
// sockets themselves, where kq goes through its host.
//
// Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers".

import { MINUTE_MS } from "../base/units.ts";
import type { HttpPool } from "../http/http_pool.ts";
import { type AwsCredentials, denied, Issuers } from "./aws_issuers.ts";
import {
  type AwsContext,
  AwsFiles,
  type AwsSettings,
  variableOf,
} from "./aws_profile.ts";
import type { S3Location } from "./s3_location.ts";

/** Temporary credentials are renewed this long before they expire. */
const RENEW_BEFORE_MS = 5 * MINUTE_MS;
/** Other credentials are read again after this long, so that files can be rotated. */
const RELOAD_MS = MINUTE_MS;
/** The least time between two renewals. */
const RETRY_MS = 10_000;

/** Caches credentials and renews them in time. */
export class CredentialSource {
  readonly #context: AwsContext;
  readonly #location: S3Location;
  readonly #http: HttpPool;
  #current: AwsCredentials | null = null;
  #renewAtMs = 0;
  #loading: Promise<AwsCredentials> | null = null;

  constructor(context: AwsContext, location: S3Location, http: HttpPool) {
    this.#context = context;
    this.#location = location;
    this.#http = http;
  }

  /** @throws {ObjectStoreError | HostError} If there are none. */
  async get(): Promise<AwsCredentials> {
    const nowMs = this.#context.host.clock.wallMs();
    if (this.#current !== null && nowMs < this.#renewAtMs) return this.#current;
    return await (this.#loading ??= this.#renew(nowMs).finally(() => {
      this.#loading = null;
    }));
  }

  /** The server has rejected the credentials: the next `get` loads them again. */
  invalidate(): void {
    this.#renewAtMs = 0;
  }

  async #renew(nowMs: number): Promise<AwsCredentials> {
    try {
      this.#current = await this.#load();
    } catch (error) {
      // Credentials that are still valid outlast an outage of their issuer.
      if ((this.#current?.expiresMs ?? 0) <= nowMs) throw error;
    }
    const { expiresMs } = this.#current!;
    this.#renewAtMs = expiresMs === undefined
      ? nowMs + RELOAD_MS
      : Math.max(expiresMs - RENEW_BEFORE_MS, nowMs + RETRY_MS);
    return this.#current!;
  }

  async #load(): Promise<AwsCredentials> {
    const { env } = this.#context, { profile: name } = this.#location;
    const files = new AwsFiles(this.#context);
    const issuers = new Issuers(
      this.#context,
      this.#location,
      this.#http,
      files,
    );
    const variable = (key: string) => env(variableOf(key)) || undefined;
    const fromProfile = async (
      profile: AwsSettings,
      chain: readonly AwsSettings[],
    ): Promise<AwsCredentials | null> => {
      const setting = (key: string) => profile.get(key);
      // A profile that is the source of a role gives its keys, if it has some.
      const keys = chain.length > 0 ? keysOf(setting) : null;
      if (keys !== null) return keys;
      const [parent, kind] = [
        setting("source_profile"),
        setting("credential_source"),
      ];
      if (profile.has("role_arn") && (parent ?? kind) !== undefined) {
        if (chain.includes(profile)) {
          throw denied(
            "the source_profile settings of the AWS profiles form a loop",
          );
        }
        if (profile.has("mfa_serial")) {
          throw denied(
            'the AWS profile needs an MFA code, which kq cannot ask for; run "aws configure export-credentials"',
          );
        }
        const source = parent !== undefined
          ? await fromProfile(files.profile(parent), [...chain, profile])
          : kind === "Environment"
          ? keysOf(variable)
          : kind === "EcsContainer"
          ? await issuers.fromContainer()
          : kind === "Ec2InstanceMetadata"
          ? await issuers.fromInstance(profile)
          : null;
        if (source === null) {
          throw denied(
            `the source of the AWS role, "${
              parent ?? kind
            }", has no credentials`,
          );
        }
        return await issuers.assumeRole(setting, source);
      }
      if (profile.has("sso_account_id")) {
        return await issuers.singleSignOn(profile);
      }
      const command = setting("credential_process");
      const found = await fromSettings(setting) ??
        (command ? await issuers.fromProcess(command) : null);
      // The instance's own role must not stand in for the one that the profile means.
      const incomplete = found === null &&
        ["role_arn", "sso_session", "sso_start_url"].find((key) =>
          profile.has(key)
        );
      if (incomplete) {
        throw denied(
          `the AWS profile has ${incomplete}, but not the settings that go with it`,
        );
      }
      return found;
    };
    const fromSettings = async (
      setting: (key: string) => string | undefined,
    ) => {
      const keys = keysOf(setting);
      if (keys !== null || !setting("web_identity_token_file")) return keys;
      if (!setting("role_arn")) {
        throw denied("a web identity token is set without AWS_ROLE_ARN");
      }
      return await issuers.assumeRole(setting, null);
    };
    const found = (name === null ? await fromSettings(variable) : null) ??
      await fromProfile(files.profile(name), []) ??
      await issuers.fromContainer() ??
      await issuers.fromInstance(files.profile(name));
    if (found !== null) return found;
    throw denied(
      `no credentials found${
        files.unreadable === null ? "" : ` (${files.unreadable})`
      }; set ` +
        "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or AWS_PROFILE, or give the instance, task or pod a role",
    );
  }
}

function keysOf(
  setting: (key: string) => string | undefined,
): AwsCredentials | null {
  const accessKeyId = setting("aws_access_key_id");
  const secretAccessKey = setting("aws_secret_access_key");
  if (accessKeyId && secretAccessKey) {
    return {
      accessKeyId,
      secretAccessKey,
      sessionToken: setting("aws_session_token"),
    };
  }
  if (!accessKeyId && !secretAccessKey) return null;
  throw denied("only one of the access key id and the secret key is set");
}
