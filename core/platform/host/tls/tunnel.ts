// Opens a tunnel through an HTTP proxy.
//
// Source: RFC 9110, "CONNECT".

import type { Socket } from "node:net";
import { type Address, HostError, type HttpProxy } from "../host.ts";
import { joinHostPort } from "../node/connection.ts";

const HEAD_MAX_BYTES = 16 * 1024;

/** @throws {HostError} `untrusted` if the proxy denies it. */
export function openTunnel(
  proxy: HttpProxy,
  { host, port }: Address,
  timeoutMs: number,
): Promise<Socket> {
  const target = joinHostPort(host, port);
  const socket = process.getBuiltinModule("node:net").connect({
    host: proxy.host,
    port: proxy.port,
  });
  return new Promise((resolve, reject) => {
    const fail = (kind: HostError["kind"], reason: string) => {
      clearTimeout(timer);
      socket.destroy();
      reject(
        new HostError(
          kind,
          `Cannot connect to ${target} through the proxy ${
            joinHostPort(proxy.host, proxy.port)
          }: ${reason}`,
        ),
      );
    };
    const timer = setTimeout(
      () => fail("timedOut", `no response within ${timeoutMs} ms`),
      timeoutMs,
    );
    const onEnd = () => fail("other", "it closed the connection");
    let head = "";
    const onData = (chunk: Uint8Array) => {
      head += new TextDecoder().decode(chunk);
      if (!head.includes("\r\n\r\n") && head.length < HEAD_MAX_BYTES) return;
      const status = /^HTTP\/1\.[01] (\d{3})/.exec(head)?.[1] ??
        "a malformed response";
      if (status !== "200") {
        return fail(
          status.startsWith("4") ? "untrusted" : "other",
          `it returned ${status}`,
        );
      }
      clearTimeout(timer);
      socket.off("data", onData).off("end", onEnd);
      resolve(socket);
    };
    socket.on("data", onData).on("end", onEnd).on(
      "error",
      (error) => fail("other", error.message),
    );
    const login = proxy.authorization === null
      ? ""
      : `proxy-authorization: ${proxy.authorization}\r\n`;
    socket.write(
      `CONNECT ${target} HTTP/1.1\r\nhost: ${target}\r\n${login}\r\n`,
    );
  });
}
