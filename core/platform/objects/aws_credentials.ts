// Finds AWS credentials. The first source that is configured wins:
//
//   1. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, unless the URL names a profile
//   2. the profile's role, with its source_profile or credential_source
//   3. web identity, from the variables (likewise) or the profile
//   4. the profile's single sign-on, credentials file, process, or config file
//   5. the container agent of ECS or EKS
//   6. the EC2 instance profile, unless AWS_EC2_METADATA_DISABLED is true
//
// This is botocore's order. `aws_credential_cases.ts` lists the differences.
//
// AWS's own packages are not used: they read the process's environment and files and open
// sockets themselves, where kq goes through its host.
//
// Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers".

import { MINUTE_MS } from "../base/units.ts";
import type { HttpPool } from "../http/http_pool.ts";
import {
  type AwsCredentials,
  type CredentialScope,
  denied,
  isAccessDenied,
  Issuers,
} from "./aws_issuers.ts";
import {
  type AwsContext,
  AwsFiles,
  type AwsSettings,
  variableOf,
} from "./aws_profile.ts";

/** Temporary credentials are renewed this long before they expire. */
const RENEW_BEFORE_MS = 5 * MINUTE_MS;
/** Other credentials are read again after this long, so that files can be rotated. */
const RELOAD_MS = MINUTE_MS;
/** The least time between two renewals. */
const RETRY_MS = 10_000;
const EXPORT_ADVICE = '; run "aws configure export-credentials"';

/** Caches credentials and renews them in time. */
export class CredentialSource {
  readonly #context: AwsContext;
  readonly #location: CredentialScope;
  readonly #http: Pick<HttpPool, "send">;
  #current: AwsCredentials | null = null;
  #renewAtMs = 0;
  #hasWarnedOfRole = false;
  #loading: Promise<AwsCredentials> | null = null;

  constructor(
    context: AwsContext,
    location: CredentialScope,
    http: Pick<HttpPool, "send">,
  ) {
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
    const { env } = this.#context, { profile: name, role } = this.#location;
    const files = new AwsFiles(this.#context);
    const issuers = new Issuers(
      this.#context,
      this.#location,
      this.#http,
      files,
    );
    const variable = (key: string) => env(variableOf(key)) || undefined;
    const fromRole = async (
      profile: AwsSettings,
      chain: readonly AwsSettings[],
    ): Promise<AwsCredentials> => {
      const parent = profile.get("source_profile");
      const kind = profile.get("credential_source");
      if ((parent === undefined) === (kind === undefined)) {
        throw denied(
          "an AWS profile with role_arn needs exactly one of source_profile and credential_source, or web_identity_token_file",
        );
      }
      if (chain.includes(profile)) {
        throw denied(
          "the source_profile settings of the AWS profiles form a loop",
        );
      }
      if (profile.has("mfa_serial")) {
        throw denied(
          `the AWS profile needs an MFA code, which kq cannot ask for${EXPORT_ADVICE}`,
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
          `the source of the AWS role, "${parent ?? kind}", has no credentials`,
        );
      }
      return await issuers.assumeRole((key) => profile.get(key), source);
    };
    /** @param chain The profiles whose roles this one is the source of. */
    const fromProfile = async (
      profile: AwsSettings,
      chain: readonly AwsSettings[],
    ): Promise<AwsCredentials | null> => {
      const isSource = chain.length > 0;
      if (
        profile.has("role_arn") && !profile.has("web_identity_token_file") &&
        !(isSource && profile.has("aws_access_key_id"))
      ) return await fromRole(profile, chain);
      const web = (key: string) =>
        (name === null && !isSource ? variable(key) : undefined) ??
          profile.get(key);
      if (web("web_identity_token_file")) {
        if (web("role_arn")) return await issuers.assumeRole(web, null);
        throw denied("a web identity token is set without AWS_ROLE_ARN");
      }
      if (profile.has("sso_account_id")) {
        return await issuers.singleSignOn(profile);
      }
      const command = profile.get("credential_process");
      const found = keysOf((key) => files.credentialOf(profile, key)) ??
        (command
          ? await issuers.fromProcess(command)
          : keysOf((key) => profile.get(key)));
      if (found !== null) return found;
      // The instance's own role must not stand in for the one that the profile means.
      if (profile.has("login_session")) {
        throw denied(`kq cannot use a session of "aws login"${EXPORT_ADVICE}`);
      }
      const incomplete = ["sso_session", "sso_start_url", "sso_role_name"]
        .find((key) => profile.has(key));
      if (incomplete === undefined) return null;
      throw denied(
        `the AWS profile has ${incomplete}, but not the settings that go with it`,
      );
    };
    const found = (role && keysOf(role)) ??
      (name === null ? keysOf(variable) : null) ??
      await fromProfile(files.profile(name), []) ??
      await issuers.fromContainer() ??
      await issuers.fromInstance(files.profile(name));
    if (found !== null) {
      if (!role) return found;
      return await issuers.assumeRole(role, found).catch(async (error) => {
        // With both options, MSK's Java library uses only the profile, so its files may name any role.
        const own = name !== null && isAccessDenied(error)
          ? await fromProfile(files.profile(name), [])
          : null;
        if (own === null) throw error;
        if (!this.#hasWarnedOfRole) {
          // A command's host has no `warn`, and a change of identity must not be silent.
          const warn = this.#context.host.warn ??
            (await import("../host/node/node_host.ts")).nodeWarning;
          warn(
            `cannot assume ${
              role("role_arn")
            }, so the AWS profile "${name}" is used as it is: remove awsRoleArn, or allow sts:AssumeRole`,
          );
        }
        this.#hasWarnedOfRole = true;
        return own;
      });
    }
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
      sessionToken: setting("aws_session_token") ??
        setting("aws_security_token"),
    };
  }
  if (!accessKeyId && !secretAccessKey) return null;
  throw denied("only one of the access key id and the secret key is set");
}
