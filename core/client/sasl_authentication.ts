// SASL authentication on a broker connection: the handshake that selects the mechanism,
// then the token exchange.
//
// Brokers before Kafka 1.0 expect the tokens without a header, and close the connection
// if authentication fails.
//
// Source: KIP-43, KIP-152, KIP-368.

import { type ClientHost, HostError } from "../platform/host/host.ts";
import type {
  ConnectionLogin,
  LoginChannel,
} from "../platform/rpc/connection_login.ts";
import { exchange } from "../platform/rpc/exchange.ts";
import {
  type SaslClient,
  SaslError,
} from "../platform/security/sasl/mechanism.ts";
import type { OwnLogin } from "../platform/security/sasl/own_login.ts";
import { ErrorCode, KafkaError } from "../platform/wire/kafka/errors.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from "../platform/wire/kafka/messages/sasl_authenticate.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from "../platform/wire/kafka/messages/sasl_handshake.ts";

const HANDSHAKE = exchange(saslHandshakeRequest, saslHandshakeResponse);
const AUTHENTICATE = exchange(
  saslAuthenticateRequest,
  saslAuthenticateResponse,
);

/** True for an authentication failure, which a retry does not fix. */
export function isLoginFailure(error: unknown): error is Error {
  return error instanceof HostError
    ? error.kind === "untrusted"
    : error instanceof KafkaError && FAILURES.includes(error.errorName);
}

const FAILURES: readonly string[] = [
  "SASL_AUTHENTICATION_FAILED",
  "UNSUPPORTED_SASL_MECHANISM",
  "ILLEGAL_SASL_STATE",
];

/** Authenticates each connection as the same user. */
export function saslLogin(
  host: ClientHost,
  login: OwnLogin,
): ConnectionLogin {
  return async (channel) => {
    const isBare = await shakeHands(channel, login);
    let client: SaslClient | undefined;
    try {
      client = await login.begin(host, channel.address);
      return await exchangeTokens(channel, client, isBare);
    } catch (error) {
      if (!(error instanceof SaslError)) throw error;
      throw authenticationError(channel, login, error.message);
    } finally {
      client?.close?.();
    }
  };
}

/** Returns the session's lifetime. */
async function exchangeTokens(
  channel: LoginChannel,
  client: SaslClient,
  isBare: boolean,
): Promise<number> {
  let lastsMs = 0;
  let token: Uint8Array | null = client.first();
  while (token !== null) {
    let response: Uint8Array;
    if (isBare) response = await sendBare(channel, client, token);
    else {
      const reply = await authenticate(channel, client, token);
      response = reply.authBytes;
      lastsMs = reply.sessionLifetimeMs;
    }
    token = client.next(response);
  }
  return lastsMs;
}

/** Negotiates the mechanism; true if tokens are sent without a header. */
async function shakeHands(
  channel: LoginChannel,
  login: OwnLogin,
): Promise<boolean> {
  const isBare = channel.versionOf(AUTHENTICATE.request) < 0;
  const { errorCode, mechanisms } = await channel.send(
    HANDSHAKE,
    isBare ? 0 : 1,
    { mechanism: login.mechanism },
  );
  if (errorCode === ErrorCode.NONE) return isBare;
  if (errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM) {
    throw new KafkaError(
      "UNSUPPORTED_SASL_MECHANISM",
      `${channel.address} does not support the SASL mechanism ` +
        `${login.mechanism}: set sasl.mechanism to one of ` +
        `${mechanisms.join(", ")}`,
    );
  }
  if (errorCode === ErrorCode.ILLEGAL_SASL_STATE) {
    throw new KafkaError(
      "ILLEGAL_SASL_STATE",
      `${channel.address} does not use SASL: set security.protocol to ` +
        "SSL (with TLS) or PLAINTEXT (without), or connect to its SASL listener",
    );
  }
  throw KafkaError.ofCode(
    errorCode,
    `${channel.address} refused SaslHandshake`,
  );
}

async function authenticate(
  channel: LoginChannel,
  client: SaslClient,
  authBytes: Uint8Array,
) {
  const version = channel.versionOf(AUTHENTICATE.request);
  const response = await channel.send(AUTHENTICATE, version, { authBytes });
  if (response.errorCode === ErrorCode.NONE) return response;
  const { errorMessage } = response;
  throw rejection(client, errorMessage ?? `error ${response.errorCode}`);
}

async function sendBare(
  channel: LoginChannel,
  client: SaslClient,
  token: Uint8Array,
): Promise<Uint8Array> {
  try {
    return await channel.sendBare(token, !client.isComplete);
  } catch (error) {
    const isRejection = error instanceof KafkaError &&
      error.errorName === "NETWORK_EXCEPTION";
    if (!isRejection) throw error;
    throw rejection(client, "it has closed the connection");
  }
}

function rejection(client: SaslClient, reason: string): Error {
  return client.onRejected?.(reason) ?? new SaslError(reason);
}

function authenticationError(
  { address }: LoginChannel,
  { user, mechanism }: OwnLogin,
  reason: string,
): KafkaError {
  return new KafkaError(
    "SASL_AUTHENTICATION_FAILED",
    `Cannot authenticate to ${address} as ${JSON.stringify(user)} with ` +
      `${mechanism}: ${reason}`,
  );
}
