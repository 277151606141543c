// UnregisterController (key 94): removes the registration of a KRaft controller.

import { type Infer, message } from "../schema.ts";

export const unregisterControllerRequest = message({
  key: 94,
  name: "UnregisterControllerRequest",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    controllerId: "int32",
  },
});

export const unregisterControllerResponse = message({
  key: 94,
  name: "UnregisterControllerResponse",
  versions: [0, 0],
  flexibleSince: 0,
  fields: {
    throttleTimeMs: "int32",
    errorCode: "int16",
    errorMessage: { type: "string", nullableSince: 0 },
  },
});

export type UnregisterControllerRequest = Infer<
  typeof unregisterControllerRequest
>;
export type UnregisterControllerResponse = Infer<
  typeof unregisterControllerResponse
>;
