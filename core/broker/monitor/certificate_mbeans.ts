// MBeans for the expiry of the certificates of a broker's listeners.
//
// Source: RFC 5280, 4.1.

import { decodeLatin1 } from "../../platform/base/bytes.ts";
import { type MbeanRow, Rows, subjects } from "../../platform/monitor/mbean.ts";
import { derValues } from "../../platform/base/der.ts";
import { derOf, pemBlocks } from "../../platform/security/tls/pem.ts";
import { subjectOf } from "../../platform/security/tls/subject.ts";
import type { Broker } from "../api/broker.ts";

/** The tag of the version field, which version 1 certificates lack. */
const VERSION_TAG = 0xa0;

export function certificateRows(
  { monitoring, host }: Broker,
): Iterable<MbeanRow> {
  const listeners = subjects(() => monitoring.certificates, {
    listener: ([name]) => name,
  });
  const own = (chain: () => string) => derOf(pemBlocks(chain())[0].text);
  return new Rows("kq:type=Certificate", listeners).plain({
    string: { Subject: ([, chain]) => subjectOf(own(chain)) },
    long: {
      NotAfterMs: ([, chain]) => endOf(own(chain)),
      EndsInSeconds: ([, chain]) =>
        Math.floor((endOf(own(chain)) - host.clock.wallMs()) / 1000),
    },
  });
}

/** Milliseconds since 1970 UTC. */
function endOf(certificate: Uint8Array): number {
  const [signed] = derValues(derValues(certificate)[0].content);
  const fields = derValues(signed.content).filter(({ tag }) =>
    tag !== VERSION_TAG
  );
  const time = decodeLatin1(derValues(fields[3].content)[1].content);
  const century = time.length > "YYMMDDhhmmssZ".length
    ? ""
    : time < "50"
    ? "20"
    : "19";
  return Date.parse(
    (century + time).replace(/(....)(..)(..)(..)(..)/, "$1-$2-$3T$4:$5:"),
  );
}
