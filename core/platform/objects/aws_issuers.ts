// Requests temporary credentials from the services that issue them.
//
// Source: AWS SDKs and Tools Reference Guide, "Standardized credential providers"; the API
// references of STS and of the IAM Identity Center portal and OIDC service; EC2 User Guide, "Use the Instance
// Metadata Service".

import { AwsV4Signer } from "aws4fetch";
import { decodeUtf8Lossy, encodeHex, encodeUtf8 } from "../base/bytes.ts";
import { hash } from "../base/hash.ts";
import { MIB, MINUTE_MS, SECOND_MS } from "../base/units.ts";
import { HostError } from "../host/host.ts";
import type { HttpPool, PooledRequest } from "../http/http_pool.ts";
import { describeResponse, isRetried } from "./aws_errors.ts";
import {
  type AwsContext,
  type AwsFiles,
  type AwsSettings,
  expandHome,
  isEnabled,
  settingOf,
} from "./aws_profile.ts";
import { ObjectStoreError } from "./object_store.ts";
import { awsDomain, parseEndpoint, type S3Location } from "./s3_location.ts";
import { xmlText } from "./xml.ts";

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  /** In milliseconds since 1970 UTC; absent if unknown. */
  readonly expiresMs?: number;
}

/** Which credentials to find, and where their issuers are. */
export interface CredentialScope
  extends Pick<S3Location, "region" | "customEndpoint" | "profile"> {
  /** The settings of a role to assume on top, under their names in a profile. */
  readonly role?: (key: string) => string | undefined;
}

const TIMEOUT_MS = 10 * SECOND_MS;
/** Outside EC2, nothing responds at the metadata address. */
const METADATA_TIMEOUT_MS = SECOND_MS;
const PROCESS_TIMEOUT_MS = 60 * SECOND_MS;
/** An SSO token is refreshed this long before it expires, as in the AWS CLI. */
const SSO_REFRESH_MS = 15 * MINUTE_MS;
const SSO_ADVICE = "; run aws sso login";
/** The name of STS's global endpoint, whose requests are signed for us-east-1. */
const GLOBAL_REGION = "aws-global";
const CONTAINER_AGENT = "http://169.254.170.2";
const METADATA_SERVICE = {
  ipv4: "http://169.254.169.254",
  ipv6: "http://[fd00:ec2::254]",
};

type Fields = Record<string, unknown>;
type Request = Pick<PooledRequest, "url"> & Partial<PooledRequest>;

/** Its methods throw `ObjectStoreError` or `HostError`. */
export class Issuers {
  constructor(
    private readonly context: AwsContext,
    private readonly location: CredentialScope,
    private readonly http: Pick<HttpPool, "send">,
    private readonly files: AwsFiles,
  ) {}

  /** @param source Signs the request; `null` sends the web identity token instead. */
  async assumeRole(
    setting: (key: string) => string | undefined,
    source: AwsCredentials | null,
  ): Promise<AwsCredentials> {
    const { region, customEndpoint, profile } = this.location;
    const body = `${new URLSearchParams(
      Object.entries({
        Action: source === null ? "AssumeRoleWithWebIdentity" : "AssumeRole",
        Version: "2011-06-15",
        RoleArn: setting("role_arn"),
        RoleSessionName: setting("role_session_name") ?? "kq",
        DurationSeconds: setting("duration_seconds"),
        ExternalId: source && setting("external_id"),
        WebIdentityToken: source
          ? null
          : this.#readText(setting("web_identity_token_file")!),
      }).filter((entry): entry is [string, string] =>
        typeof entry[1] === "string"
      ),
    )}`;
    // A store with its own endpoint gets the token; it is never sent to AWS by default.
    const url = parseEndpoint(
      this.files.endpointOf("sts", this.files.profile(profile)) ??
        customEndpoint?.href ??
        (region === GLOBAL_REGION
          ? "https://sts.amazonaws.com"
          : `https://sts.${region}.${awsDomain(region)}`),
      "The STS endpoint",
    );
    let headers: Record<string, string> = {
      "content-type": "application/x-www-form-urlencoded",
    };
    if (source !== null) {
      const datetime = signingTime(this.context.host.clock.wallMs());
      const signer = new AwsV4Signer({
        ...source,
        method: "POST",
        url: url.href,
        headers,
        body,
        service: "sts",
        region: region === GLOBAL_REGION ? "us-east-1" : region,
        datetime,
      });
      headers = Object.fromEntries((await signer.sign()).headers);
    }
    const xml = await this.#text({
      method: "POST",
      url,
      headers,
      body: encodeUtf8(body),
    });
    const [id, secret, token, expiration] = [
      "AccessKeyId",
      "SecretAccessKey",
      "SessionToken",
      "Expiration",
    ]
      .map((name) => xmlText(xml, name));
    return credentialsOf(url.origin, [id, secret, token, expiration]);
  }

  /** With the token that `aws sso login` has stored. */
  async singleSignOn(profile: AwsSettings): Promise<AwsCredentials> {
    const name = profile.get("sso_session");
    const session = name ? this.files.section("sso-session", name) : profile;
    const [region, account_id, role_name] = [
      session.get("sso_region"),
      profile.get("sso_account_id"),
      profile.get("sso_role_name"),
    ];
    if (!region || !account_id || !role_name) {
      throw denied(
        "the AWS profile needs sso_region, sso_account_id and sso_role_name",
      );
    }
    const file = encodeHex(
      hash("SHA-1", encodeUtf8(name ?? profile.get("sso_start_url")!)),
    );
    const accessToken = await this.#ssoToken(
      `~/.aws/sso/cache/${file}.json`,
      profile,
      region,
    );
    const url = parseEndpoint(
      this.files.endpointOf("sso", profile) ??
        `https://portal.sso.${region}.${awsDomain(region)}`,
      "The SSO endpoint",
    );
    const found = jsonOf(
      await this.#text({
        url: new URL(
          `/federation/credentials?${new URLSearchParams({
            account_id,
            role_name,
          })}`,
          url,
        ),
        headers: { "x-amz-sso_bearer_token": accessToken },
      }),
    ).roleCredentials as Fields | undefined;
    return credentialsOf(url.origin, [
      found?.accessKeyId,
      found?.secretAccessKey,
      found?.sessionToken,
      found?.expiration,
    ]);
  }

  /** The access token of a cache file, refreshed if it is about to expire. */
  async #ssoToken(
    path: string,
    profile: AwsSettings,
    region: string,
  ): Promise<string> {
    const nowMs = this.context.host.clock.wallMs();
    const cached = jsonOf(this.#readText(path, SSO_ADVICE));
    const leftMs = timeOf(cached.expiresAt) - nowMs;
    if (
      leftMs < SSO_REFRESH_MS && profile.has("sso_session") &&
      cached.refreshToken && timeOf(cached.registrationExpiresAt) > nowMs
    ) {
      const endpoint = parseEndpoint(
        this.files.endpointOf("sso_oidc", profile) ??
          `https://oidc.${region}.${awsDomain(region)}`,
        "The SSO OIDC endpoint",
      );
      try {
        return await this.#refreshSsoToken(endpoint, path, cached);
      } catch (error) {
        const isRejected = error instanceof ObjectStoreError &&
          error.kind === "denied";
        // An outage is retried, and needs no new session.
        if (leftMs <= 0 && !isRejected) throw error;
      }
    }
    if (leftMs > 0) return `${cached.accessToken}`;
    throw denied(`the SSO session has expired${SSO_ADVICE}`);
  }

  /** Updates the cache file too: the refresh token may change, and AWS's own tools share it. */
  async #refreshSsoToken(
    endpoint: URL,
    path: string,
    cached: Fields,
  ): Promise<string> {
    const { host } = this.context;
    const { clientId, clientSecret, refreshToken } = cached;
    const response = jsonOf(
      await this.#text({
        method: "POST",
        url: new URL("/token", endpoint),
        headers: { "content-type": "application/json" },
        body: encodeUtf8(
          JSON.stringify({
            grantType: "refresh_token",
            clientId,
            clientSecret,
            refreshToken,
          }),
        ),
      }),
    );
    const { accessToken, expiresIn } = response;
    if (typeof accessToken !== "string" || typeof expiresIn !== "number") {
      throw denied(`the response of ${endpoint.origin} has no access token`);
    }
    const expiresAt = new Date(host.clock.wallMs() + expiresIn * SECOND_MS)
      .toISOString().replace(/\.\d+/, "");
    try {
      host.replaceSecretFile?.(
        expandHome(this.context, path)!,
        JSON.stringify({
          ...cached,
          accessToken,
          expiresAt,
          refreshToken: response.refreshToken ?? refreshToken,
        }),
      );
    } catch (error) {
      if (!(error instanceof HostError)) throw error;
      host.warn?.(`the refreshed SSO token is not saved: ${error.message}`);
    }
    return accessToken;
  }

  async fromProcess(command: string): Promise<AwsCredentials> {
    const { outputOf } = await import("../host/deno/command_output.ts");
    const text = await outputOf(command, PROCESS_TIMEOUT_MS).catch((error) => {
      throw error instanceof HostError
        ? denied(`credential_process: ${error.message}`)
        : error;
    });
    const { Version, AccessKeyId, SecretAccessKey, SessionToken, Expiration } =
      jsonOf(text);
    if (Version !== 1) {
      throw denied("credential_process did not print JSON with Version 1");
    }
    return credentialsOf("credential_process", [
      AccessKeyId,
      SecretAccessKey,
      SessionToken,
      Expiration,
    ]);
  }

  /** ECS task roles and EKS Pod Identity; `null` outside them. */
  async fromContainer(): Promise<AwsCredentials | null> {
    const { env } = this.context,
      path = env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const uri = path
      ? `${CONTAINER_AGENT}/${path.replace(/^\//, "")}`
      : env("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    if (!uri) return null;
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
      ? this.#readText(tokenFile)
      : env("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    return await this.#fromAgent({
      url,
      headers: token ? { authorization: token } : {},
      isDirect: isLocal,
    });
  }

  /** The EC2 instance profile; `null` if the lookup is off, or finds no service or no role. */
  async fromInstance(profile: AwsSettings): Promise<AwsCredentials | null> {
    const { context } = this;
    if (context.env("AWS_EC2_METADATA_DISABLED")?.toLowerCase() === "true") {
      return null;
    }
    const setting = (key: string) => settingOf(context, profile, key);
    const isIpv6 =
      setting("ec2_metadata_service_endpoint_mode")?.toLowerCase() === "ipv6";
    const origin = parseEndpoint(
      setting("ec2_metadata_service_endpoint") ??
        METADATA_SERVICE[isIpv6 ? "ipv6" : "ipv4"],
      "AWS_EC2_METADATA_SERVICE_ENDPOINT",
    );
    const timeoutMs = Number(setting("metadata_service_timeout")) * SECOND_MS ||
      METADATA_TIMEOUT_MS;
    const request = (path: string, headers: Record<string, string>) => ({
      url: new URL(`/latest/${path}`, origin),
      headers,
      timeoutMs,
      connectMs: timeoutMs,
      isDirect: true,
    });
    const send = (each: Request) =>
      this.#send(each).catch((error) =>
        error instanceof HostError ? null : Promise.reject(error)
      );
    const token = await send({
      ...request("api/token", {
        "x-aws-ec2-metadata-token-ttl-seconds": "21600",
      }),
      method: "PUT",
    });
    if (token !== null && isRetried(token.status, "")) {
      throw failure(origin, token);
    }
    // Without a token, version 1 of the service may still respond.
    const hasToken = token?.status === 200;
    if (!hasToken && isEnabled(context, profile, "ec2_metadata_v1_disabled")) {
      return null;
    }
    const headers: Record<string, string> = hasToken
      ? { "x-aws-ec2-metadata-token": token.text }
      : {};
    const folder = "meta-data/iam/security-credentials/";
    const role = await send(request(folder, headers));
    if (role !== null && isRetried(role.status, "")) {
      throw failure(origin, role);
    }
    if (role?.status !== 200) return null;
    return await this.#fromAgent(
      request(folder + encodeURIComponent(role.text.trim()), headers),
    );
  }

  async #fromAgent(request: Request): Promise<AwsCredentials> {
    const { AccessKeyId, SecretAccessKey, Token, Expiration } = jsonOf(
      await this.#text(request),
    );
    return credentialsOf(request.url.origin, [
      AccessKeyId,
      SecretAccessKey,
      Token,
      Expiration,
    ]);
  }

  #readText(path: string, advice = ""): string {
    try {
      return decodeUtf8Lossy(
        this.context.host.readFile(expandHome(this.context, path) ?? path),
      ).trim();
    } catch (error) {
      throw error instanceof HostError ? denied(error.message + advice) : error;
    }
  }

  async #text(request: Request): Promise<string> {
    const response = await this.#send(request);
    if (response.status === 200) return response.text;
    throw failure(request.url, response);
  }

  async #send(request: Request): Promise<{ status: number; text: string }> {
    const { status, body } = await this.http.send({
      method: "GET",
      headers: {},
      body: null,
      stallMs: TIMEOUT_MS,
      timeoutMs: TIMEOUT_MS,
      maxResponseBytes: MIB,
      ...request,
    });
    return { status, text: decodeUtf8Lossy(body) };
  }
}

function failure(
  { origin }: URL,
  { status, text }: { status: number; text: string },
): ObjectStoreError {
  return new ObjectStoreError(
    isRetried(status, text) ? "unavailable" : "denied",
    `${origin} issued no credentials: ${describeResponse(status, text)}`,
    { cause: xmlText(text, "Code") },
  );
}

/** Whether STS has accepted the credentials, but does not let them assume the role. */
export function isAccessDenied(error: unknown): boolean {
  return error instanceof ObjectStoreError && error.cause === "AccessDenied";
}

function timeOf(field: unknown): number {
  return Date.parse(`${field}`.replace("UTC", "Z"));
}

/** Empty if the text is not a JSON object. An error would repeat a part of the secret. */
function jsonOf(text: string): Fields {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}

function credentialsOf(
  issuer: string,
  [id, secret, token, expiration]: readonly unknown[],
): AwsCredentials {
  if (typeof id !== "string" || typeof secret !== "string" || !id || !secret) {
    throw denied(`the response of ${issuer} has no access key`);
  }
  return {
    accessKeyId: id,
    secretAccessKey: secret,
    sessionToken: typeof token === "string" && token || undefined,
    expiresMs: typeof expiration === "number"
      ? expiration
      : Date.parse(`${expiration}`) || undefined,
  };
}

/** As a signature has it: `20261226T024127Z`. */
export function signingTime(nowMs: number): string {
  return new Date(nowMs).toISOString().replace(/[:-]|\.\d+/g, "");
}

export function denied(message: string): ObjectStoreError {
  return new ObjectStoreError("denied", message);
}
