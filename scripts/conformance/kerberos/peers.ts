// Kerberos between kq and other programs: kcat and the Java client on kq, and kq on Apache Kafka.
//
// usage: scripts/test --no-check scripts/conformance/kerberos/peers.ts

import { equal, match } from "node:assert/strict";
import { debianTool } from "../../harness/install/install.ts";
import { KAFKA_4, runKafkaTool } from "../../harness/java/apache_kafka.ts";
import { ignore, KerberosSite, outputOf, run } from "./site.ts";

Deno.test(
  "kcat and the Java client authenticate to kq",
  { ignore },
  async () => {
    await using site = new KerberosSite("+requires_preauth");
    await (await site.addCluster()).startKq();
    await debianTool(
      `/usr/lib/${Deno.build.arch}-linux-gnu/sasl2/libgssapiv2.so`,
      "libsasl2-modules-gssapi-mit",
    );
    const program = await debianTool("kcat");
    const kcat = (user: string, flags: string, input?: string) =>
      run([
        program,
        ...`-t orders -X sasl.kerberos.min.time.before.relogin=0 ${flags}`
          .split(" "),
      ], { env: site.realm.kinit(user), input });
    const clear =
      `-b localhost:${site.port} -X security.protocol=SASL_PLAINTEXT`;
    const secure = `-b localhost:${
      site.port + 1
    } -X security.protocol=SASL_SSL -X ssl.ca.location=${site.directory}/ca.pem`;
    await outputOf(kcat("alice", `${clear} -P`, "one\n"));
    equal(await outputOf(kcat("alice", `${secure} -C -e`)), "one\n");
    match(
      (await kcat("bob", `${clear} -C -e`)).err,
      /Topic authorization failed/,
    );
    for (const listener of [{}, site.tls]) {
      const flags = site.flags({ ...site.as("alice"), ...listener });
      match(
        await outputOf(
          runKafkaTool(KAFKA_4, "org.apache.kafka.tools.TopicCommand", [
            "--list",
            ...flags,
          ]),
        ),
        /^orders$/m,
      );
    }
  },
);

Deno.test("kq authenticates to Apache Kafka", { ignore }, async () => {
  await using site = new KerberosSite("+requires_preauth");
  await (await site.addCluster()).startKafka();
  const read = "consume orders --from-offset 0 --until-end";
  await outputOf(
    site.kq("topic create orders --timeout 60s", site.as("alice")),
  );
  await outputOf(
    site.kq("produce orders", { ...site.as("alice"), ...site.tls }, {
      input: "one\n",
    }),
  );
  equal(
    await outputOf(
      site.kq(read, { "sasl.mechanism": "GSSAPI" }, {
        env: site.realm.kinit("alice"),
      }),
    ),
    "one\n",
  );
  match((await site.kq(read, site.as("bob"))).err, /No permission/);
});
