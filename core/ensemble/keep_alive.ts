// ZooKeeper's `tcpKeepAlive`.

import type { Connection, Net } from "../platform/host/host.ts";

/** A network whose connections use TCP keepalive, whichever side opened them. */
export function withKeepAlive(net: Net): Net {
  const keptAlive = (connection: Connection): Connection => {
    connection.keepAlive?.();
    return connection;
  };
  return {
    ownName: () => net.ownName(),
    connect: (address, options) =>
      net.connect(address, options).then(keptAlive),
    listen: (address, accept, tls) =>
      net.listen(address, (connection) => accept(keptAlive(connection)), tls),
  };
}
