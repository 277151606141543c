// Finds AWS credentials. The first source that is configured wins:
//
//   1. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, unless the URL names a profile
//   2. AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, likewise
//   3. the profile in the shared files: keys, or a web identity token file and a role
//   4. AWS_CONTAINER_CREDENTIALS_FULL_URI (EKS Pod Identity)
//
// The instance metadata service is never contacted.
//
// Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers"; AWS STS
// API Reference, AssumeRoleWithWebIdentity.

import { decodeUtf8Lossy, encodeUtf8 } from "../base/bytes.ts";
import { MIB, MINUTE_MS } from "../base/units.ts";
import { HostError } from "../host/host.ts";
import type { HttpPool, PooledRequest } from "../http/http_pool.ts";
import { type AwsContext, readProfile } from "./aws_profile.ts";
import { ObjectStoreError } from "./object_store.ts";
import { awsDomain, parseEndpoint, type S3Location } from "./s3_location.ts";
import { xmlText } from "./xml.ts";

interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  /** In milliseconds since 1970 UTC; absent if unknown. */
  readonly expiresMs?: number;
}

/** Temporary credentials are renewed this long before they expire. */
const RENEW_BEFORE_MS = 5 * MINUTE_MS;
/** Other credentials are read again after this long, so that files can be rotated. */
const RELOAD_MS = MINUTE_MS;
const TIMEOUT_MS = 10_000;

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
    this.#current = null;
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
      : Math.max(expiresMs - RENEW_BEFORE_MS, nowMs + TIMEOUT_MS);
    return this.#current!;
  }

  async #load(): Promise<AwsCredentials> {
    const { env } = this.#context;
    const { profile } = this.#location;
    const fromEnv = profile === null
      ? await this.#loadFrom((key) => env(variableOf(key)) || undefined)
      : null;
    if (fromEnv !== null) return fromEnv;
    const settings = readProfile(this.#context, profile);
    const found = await this.#loadFrom((key) => settings.get(key));
    if (found !== null) return found;
    const unsupported = ["role_arn", "credential_process", "sso_session"]
      .find((key) => settings.has(key));
    if (unsupported !== undefined) {
      throw denied(
        `the AWS profile uses ${unsupported}, which kq does not support; run "aws configure export-credentials"`,
      );
    }
    const uri = env("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (uri) return await this.#fromContainer(uri);
    throw denied(
      "no credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN",
    );
  }

  async #loadFrom(
    setting: (key: string) => string | undefined,
  ): Promise<AwsCredentials | null> {
    const accessKeyId = setting("aws_access_key_id");
    const secretAccessKey = setting("aws_secret_access_key");
    if (accessKeyId && secretAccessKey) {
      const sessionToken = setting("aws_session_token");
      return { accessKeyId, secretAccessKey, sessionToken };
    }
    if (accessKeyId || secretAccessKey) {
      throw denied("only one of the access key id and the secret key is set");
    }
    const tokenFile = setting("web_identity_token_file");
    if (!tokenFile) return null;
    const role = setting("role_arn");
    if (!role) throw denied("a web identity token is set without AWS_ROLE_ARN");
    const xml = await this.#request({
      method: "POST",
      url: this.#stsEndpoint(),
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: encodeUtf8(`${new URLSearchParams({
        Action: "AssumeRoleWithWebIdentity",
        Version: "2011-06-15",
        RoleArn: role,
        RoleSessionName: setting("role_session_name") ?? "kq",
        WebIdentityToken: this.#readToken(tokenFile),
      })}`),
    });
    return temporary((name) => xmlText(xml, name), "SessionToken");
  }

  /** A store with its own endpoint gets the token; it is never sent to AWS by default. */
  #stsEndpoint(): URL {
    const { env } = this.#context;
    const { region, customEndpoint } = this.#location;
    return parseEndpoint(
      env("AWS_ENDPOINT_URL_STS") || customEndpoint?.href ||
        `https://sts.${region}.${awsDomain(region)}`,
      "AWS_ENDPOINT_URL_STS",
    );
  }

  async #fromContainer(uri: string): Promise<AwsCredentials> {
    const { env } = this.#context;
    const url = parseEndpoint(uri, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
    const isLocal =
      /^(127\.[\d.]+|localhost|\[::1\]|169\.254\.170\.23?|\[fd00:ec2::23\])$/
        .test(url.hostname);
    if (url.protocol === "http:" && !isLocal) {
      throw denied(
        "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https, loopback, or the address of the container agent",
      );
    }
    const tokenFile = env("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    const token = tokenFile
      ? this.#readToken(tokenFile)
      : env("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    const text = await this.#request({
      method: "GET",
      url,
      headers: token ? { authorization: token } : {},
      body: null,
    });
    let fields: Record<string, unknown> | null = null;
    try {
      fields = JSON.parse(text);
    } catch {
      // Reported below as missing credentials.
    }
    return temporary((name) => fields?.[name], "Token");
  }

  #readToken(path: string): string {
    try {
      return decodeUtf8Lossy(this.#context.host.readFile(path)).trim();
    } catch (error) {
      throw error instanceof HostError ? denied(error.message) : error;
    }
  }

  async #request(
    request: Pick<PooledRequest, "method" | "url" | "headers" | "body">,
  ): Promise<string> {
    const { status, body } = await this.#http.send({
      ...request,
      stallMs: TIMEOUT_MS,
      timeoutMs: TIMEOUT_MS,
      maxResponseBytes: MIB,
    });
    const text = decodeUtf8Lossy(body);
    if (status === 200) return text;
    throw new ObjectStoreError(
      status >= 500 || status === 429 ? "unavailable" : "denied",
      `${request.url.origin} issued no credentials: ${
        describeResponse(status, text)
      }`,
    );
  }
}

/** One line for an error response of S3 or STS. */
export function describeResponse(status: number, xml: string): string {
  const detail = [xmlText(xml, "Code"), xmlText(xml, "Message")]
    .filter((text) => text).join(": ").replace(/\p{Cc}+/gu, " ").slice(0, 300);
  return detail === "" ? `HTTP ${status}` : `HTTP ${status} ${detail}`;
}

function variableOf(key: string): string {
  return (key.startsWith("aws_") ? key : `aws_${key}`).toUpperCase();
}

function temporary(
  field: (name: string) => unknown,
  tokenName: string,
): AwsCredentials {
  const [accessKeyId, secretAccessKey, sessionToken, expiration] = [
    "AccessKeyId",
    "SecretAccessKey",
    tokenName,
    "Expiration",
  ].map((name) => {
    const value = field(name);
    if (typeof value === "string" && value !== "") return value;
    throw denied(`the response with temporary credentials has no ${name}`);
  });
  const expiresMs = Date.parse(expiration) || undefined;
  return { accessKeyId, secretAccessKey, sessionToken, expiresMs };
}

function denied(message: string): ObjectStoreError {
  return new ObjectStoreError("denied", message);
}
