// Requests for special znodes: containers, TTL znodes, and those with restricted ACLs.

import { utf8Size, type Writer } from "../../../core/platform/wire/writer.ts";
import { OpCode } from "../../../core/platform/wire/zookeeper/records.ts";
import type { ZnodeSession } from "../../harness/ensemble/znode_session.ts";

export function createContainer(
  session: ZnodeSession,
  path: string,
): Promise<unknown> {
  return session.request(`container ${path}`, OpCode.createContainer, (out) => {
    writeZnode(out, path);
    out.int32(4);
  });
}

export function createTtl(
  session: ZnodeSession,
  path: string,
  ttlMs: number,
): Promise<unknown> {
  return session.request(`ttl ${path}`, OpCode.createTtl, (out) => {
    writeZnode(out, path);
    out.int32(5);
    out.bigInt64(BigInt(ttlMs));
  });
}

/** Lets everyone read, and only the digest user `kq` write. */
export function restrict(
  session: ZnodeSession,
  path: string,
): Promise<unknown> {
  return session.request(`acl ${path}`, OpCode.setAcl, (out) => {
    writeText(out, path);
    out.int32(2);
    writeAcl(out, 1, "world", "anyone");
    writeAcl(out, 31, "digest", "kq:CVKsPCYsyJTvhZ9YLTX0zDzPYPs=");
    out.int32(-1);
  });
}

function writeZnode(out: Writer, path: string): void {
  writeText(out, path);
  writeText(out, path);
  out.int32(1);
  writeAcl(out, 31, "world", "anyone");
}

function writeAcl(
  out: Writer,
  permissions: number,
  scheme: string,
  id: string,
): void {
  out.int32(permissions);
  writeText(out, scheme);
  writeText(out, id);
}

function writeText(out: Writer, text: string): void {
  const size = utf8Size(text);
  out.int32(size);
  out.text(text, size);
}
