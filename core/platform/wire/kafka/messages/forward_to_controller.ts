// ForwardToController (key 15061, kq's own): a broker passes a request that it has
// authorized to the controller. Unlike Envelope, it carries no principal.

import { message } from "../schema.ts";

export const forwardToControllerRequest = message({
  key: 15061,
  name: "ForwardToControllerRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    apiKey: "int16",
    apiVersion: "int16",
    /** The body of the request, without a header. */
    requestData: "bytes",
  },
});

export const forwardToControllerResponse = message({
  key: 15061,
  name: "ForwardToControllerResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    /** The error of the whole request. */
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0, default: null },
    /** The body of the response; `null` after an error. */
    responseData: { type: "bytes", nullableSince: 0, default: null },
  },
});
