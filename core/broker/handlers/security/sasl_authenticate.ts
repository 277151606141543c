// SaslAuthenticate (key 36): carries the authentication tokens of any SASL mechanism.
//
// Source: KIP-152, KIP-368; observed: responses of Apache Kafka 3.9.1.

import { NO_BYTES } from "../../../platform/base/bytes.ts";
import { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import {
  saslAuthenticateRequest,
  saslAuthenticateResponse,
} from "../../../platform/wire/kafka/messages/sasl_authenticate.ts";
import { serve } from "../../api/context.ts";

export const saslAuthenticate = serve(
  saslAuthenticateRequest,
  saslAuthenticateResponse,
  {
    requires: "nothing",
    handle: ({ authBytes }, { connection }) =>
      connection.login?.authenticate(authBytes) ?? {
        errorCode: ErrorCode.ILLEGAL_SASL_STATE,
        errorMessage: "This listener does not use SASL authentication",
        authBytes: NO_BYTES,
      },
    failure: (failure) => ({ ...failure, authBytes: NO_BYTES }),
  },
);
