import { match } from "node:assert/strict";
import { remedyFor } from "./strain_remedies.ts";

Deno.test("the remedy for memory names only what a quota can match", () => {
  const remedy = (principal: string, clientId: string): string =>
    remedyFor("memory", { principal, clientId, peerHost: "127.0.0.1" });
  match(remedy("User:shop", "a b"), /MB\/s --user shop --client 'a b'$/);
  match(remedy("User:shop", "burst-*"), /MB\/s --user shop$/);
  match(remedy("User:ANONYMOUS", "burst"), /MB\/s --client burst$/);
  match(remedy("User:ANONYMOUS", "burst-*"), /instances one client\.id/);
});
