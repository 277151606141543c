// The settings with which brokers and clients use the files of `kq certs create`.

/** For a broker's server.properties. */
export function serverLines(directory: string, host: string): string {
  return `# mTLS for clients and brokers; the principal is the CN of the certificate
listeners=SSL://:9093
# A name in the certificate; port 0 stands for the port of the listener
advertised.listeners=SSL://${host.includes(":") ? `[${host}]` : host}:0
security.inter.broker.protocol=SSL
ssl.client.auth=required
ssl.principal.mapping.rules=RULE:^CN=([^,]+).*$/$1/
ssl.keystore.type=PEM
ssl.keystore.location=${directory}/server.pem
ssl.truststore.type=PEM
ssl.truststore.location=${directory}/ca.crt
`;
}

/** For Java, kq and librdkafka clients. */
export function clientFiles(
  directory: string,
  name: string,
): { readonly name: string; readonly text: string }[] {
  return [{
    name: `${name}.properties`,
    text: `security.protocol=SSL
ssl.keystore.type=PEM
ssl.keystore.location=${directory}/${name}.pem
ssl.truststore.type=PEM
ssl.truststore.location=${directory}/ca.crt
`,
  }, {
    name: `${name}.conf`,
    text: `security.protocol=ssl
ssl.ca.location=${directory}/ca.crt
ssl.certificate.location=${directory}/${name}.pem
ssl.key.location=${directory}/${name}.pem
`,
  }];
}

/** Users of a new cluster; each has its password in `cluster/NAME.password`. */
export const FIRST_USERS = ["broker", "admin"];

/** The files, by name, for a cluster with TLS on every connection and SCRAM on its brokers. */
export function clusterFiles(directory: string): Record<string, string> {
  const stores = (key: string, trust: string) =>
    `${key}.type=PEM
${key}.location=${directory}/server.pem
${trust}.type=PEM
${trust}.location=${directory}/ca.crt`;
  const login = (prefix: string, user: string) =>
    `config.providers=dir
config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
${prefix}sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required \\
  username="${user}" password="\${dir:${directory}/cluster:${user}.password}";`;
  return {
    "zoo.cfg": `# mTLS for clients and between servers
security.strict=true
initLimit=10
syncLimit=5
secureClientPort=2281
${stores("ssl.keyStore", "ssl.trustStore")}
sslQuorum=true
${stores("ssl.quorum.keyStore", "ssl.quorum.trustStore")}
`,
    "server.properties":
      `# TLS and SCRAM for clients and brokers; everything is denied without an ACL
listeners=SASL_SSL://:9093
security.inter.broker.protocol=SASL_SSL
security.strict=true
${stores("ssl.keystore", "ssl.truststore")}
sasl.enabled.mechanisms=SCRAM-SHA-512
sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
${login("listener.name.sasl_ssl.scram-sha-512.", "broker")}
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
super.users=${FIRST_USERS.map((user) => `User:${user}`).join(";")}
zookeeper.set.acl=true
# For Apache Kafka brokers, which can also use this file
zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
zookeeper.ssl.client.enable=true
${stores("zookeeper.ssl.keystore", "zookeeper.ssl.truststore")}
`,
    "admin.properties": `security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=${directory}/ca.crt
sasl.mechanism=SCRAM-SHA-512
${login("", "admin")}
`,
  };
}
