// SaslHandshake (key 17): selects the client's SASL mechanism. It is an error if the
// listener does not use SASL, or if the client has already authenticated and its
// session does not expire.
//
// Source: KIP-43; observed: responses of Apache Kafka 3.9.1.

import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  saslHandshakeRequest,
  saslHandshakeResponse,
} from "../../../platform/wire/kafka/messages/sasl_handshake.ts";
import { serve } from "../../api/context.ts";

export const saslHandshake = serve(
  saslHandshakeRequest,
  saslHandshakeResponse,
  {
    requires: "nothing",
    handle: ({ mechanism }, { connection, apiVersion }) =>
      connection.login?.handshake(mechanism, apiVersion) ??
        { errorCode: ErrorCode.ILLEGAL_SASL_STATE, mechanisms: [] },
    failure: ({ errorCode }) => ({ errorCode, mechanisms: [] }),
  },
);
