// MBeans for the expiry of the certificates of a broker's listeners. Each describes the
// listener's certificate, or one of its CAs if that expires earlier.

import { firstToExpire } from "../../platform/host/tls/chain.ts";
import { type MbeanRow, Rows, subjects } from "../../platform/monitor/mbean.ts";
import { subjectOf } from "../../platform/security/tls/subject.ts";
import type { Broker } from "../api/broker.ts";

export function certificateRows(
  { monitoring, host }: Broker,
): Iterable<MbeanRow> {
  const listeners = subjects(() => monitoring.certificates, {
    listener: ([name]) => name,
  });
  return new Rows("kq:type=Certificate", listeners).plain({
    string: { Subject: ([, pem]) => subjectOf(firstToExpire(pem()).raw) },
    long: {
      NotAfterMs: ([, pem]) => firstToExpire(pem()).notAfterMs,
      EndsInSeconds: ([, pem]) =>
        Math.floor(
          (firstToExpire(pem()).notAfterMs - host.clock.wallMs()) / 1000,
        ),
    },
  });
}
