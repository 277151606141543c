import { deepEqual, equal, throws } from "node:assert/strict";
import { decodeUtf8, encodeUtf8, NO_BYTES } from "../../platform/base/bytes.ts";
import {
  encodeBroker,
  encodeConfig,
  encodeConfigChange,
  encodeController,
  encodeProducerIds,
  encodeState,
  encodeTopic,
  LayoutError,
  parseBroker,
  parseConfig,
  parseConfigChange,
  parseController,
  parseKraftEpoch,
  parseProducerIds,
  parseState,
  parseTopic,
} from "./znode_layout.ts";

// Each text below is what Apache Kafka 3.9.1 wrote.

Deno.test("registrations read and write as Kafka's", () => {
  const text =
    '{"features":{},"listener_security_protocol_map":{"PLAINTEXT":"PLAINTEXT"},' +
    '"endpoints":["PLAINTEXT://127.0.0.1:23092"],"rack":"r1","jmx_port":-1,"port":23092,' +
    '"host":"127.0.0.1","version":5,"timestamp":"1795373039647"}';
  const registration = parseBroker("/b", encodeUtf8(text));
  deepEqual(registration, {
    endpoints: [{
      listener: "PLAINTEXT",
      securityProtocol: "PLAINTEXT",
      host: "127.0.0.1",
      port: 23092,
    }],
    rack: "r1",
    features: {},
  });
  equal(decodeUtf8(encodeBroker(registration, 1795373039647)), text);
});

Deno.test("registrations keep listeners, IPv6 hosts and features", () => {
  const registration = {
    endpoints: [
      { listener: "IN", securityProtocol: "SASL_SSL", host: "::1", port: 1 },
      {
        listener: "OUT",
        securityProtocol: "PLAINTEXT",
        host: "h.example",
        port: 2,
      },
    ],
    rack: null,
    features: { "group.version": { minVersion: 0, maxVersion: 1 } },
  };
  const data = encodeBroker(registration, 5);
  deepEqual(parseBroker("/b", data), registration);
  const json = JSON.parse(decodeUtf8(data));
  equal(json.host, "h.example", "the first plaintext endpoint");
  deepEqual(json.features, {
    "group.version": { min_version: 0, max_version: 1 },
  });
});

Deno.test("a registration without a plaintext listener has no legacy address", () => {
  const registration = {
    endpoints: [
      { listener: "SSL", securityProtocol: "SSL", host: "h", port: 1 },
    ],
    rack: null,
    features: {},
    isKq: true,
  };
  const data = encodeBroker(registration, 5);
  deepEqual(parseBroker("/b", data), registration);
  const json = JSON.parse(decodeUtf8(data));
  deepEqual([json.host, json.port, json.kq], [null, -1, 1]);
  // Brokers before listeners had names, and features without limits.
  const old = '{"endpoints":["SSL://h:1"],"features":{"f":{}}}';
  deepEqual(parseBroker("/b", encodeUtf8(old)), {
    endpoints: registration.endpoints,
    rack: null,
    features: { f: { minVersion: 0, maxVersion: 0 } },
  });
});

Deno.test("a state records the broker epochs of its ISR only if it has them for all members", () => {
  const state = {
    controllerEpoch: 1,
    leader: 1,
    leaderEpoch: 0,
    isr: [1, 2],
    isrEpochs: [7, 9],
  };
  deepEqual(parseState("/s", encodeState(state)), state);
  const { isrEpochs: _, ...plain } = state;
  for (const isrEpochs of [[7], []]) {
    const data = encodeState({ ...state, isrEpochs });
    deepEqual(parseState("/s", data), plain);
  }
});

Deno.test("assignments read and write as Kafka's, and as its older brokers'", () => {
  const text =
    '{"partitions":{"0":[1],"1":[1,2]},"topic_id":"0R1v-XFZTd29qOZ4KsfC9w",' +
    '"adding_replicas":{},"removing_replicas":{},"version":3}';
  const topic = parseTopic("/t", encodeUtf8(text));
  deepEqual([...topic.replicas], [[0, [1]], [1, [1, 2]]]);
  equal(topic.topicId, "0R1v-XFZTd29qOZ4KsfC9w");
  equal(decodeUtf8(encodeTopic(topic)), text);
  const old = parseTopic(
    "/t",
    encodeUtf8('{"version":1,"partitions":{"10":[1],"2":[3]}}'),
  );
  equal(old.topicId, null);
  deepEqual([...old.replicas.keys()], [2, 10]);
});

Deno.test("partition states, the controller and producer ids read and write as Kafka's", () => {
  const state =
    '{"controller_epoch":1,"leader":1,"version":1,"leader_epoch":0,"isr":[1]}';
  equal(decodeUtf8(encodeState(parseState("/s", encodeUtf8(state)))), state);
  const unclean =
    '{"controller_epoch":5,"leader":2,"version":1,"leader_recovery_state":1,"leader_epoch":3,"isr":[2]}';
  equal(
    decodeUtf8(encodeState(parseState("/s", encodeUtf8(unclean)))),
    unclean,
  );
  const controller =
    '{"version":2,"brokerid":1,"timestamp":"1795370665145","kraftControllerEpoch":-1}';
  equal(parseController("/controller", encodeUtf8(controller)), 1);
  equal(decodeUtf8(encodeController(1, 1795370665145)), controller);
  const ids = '{"version":1,"broker":1,"block_start":"0","block_end":"999"}';
  deepEqual(parseProducerIds(encodeUtf8(ids)), { start: 0, end: 999 });
  equal(decodeUtf8(encodeProducerIds(1, { start: 0, end: 999 })), ids);
  equal(parseProducerIds(NO_BYTES), null);
});

Deno.test("configuration and its changes read and write as Kafka's", () => {
  const config =
    '{"version":1,"config":{"cleanup.policy":"compact","retention.ms":"1000000"}}';
  equal(
    decodeUtf8(encodeConfig(parseConfig("/c", encodeUtf8(config)))),
    config,
  );
  equal(parseConfig("/c", NO_BYTES).size, 0);
  const change = '{"version":2,"entity_path":"brokers/<default>"}';
  const entity = parseConfigChange("/n", encodeUtf8(change));
  deepEqual(entity, { kind: "brokers", name: "<default>" });
  equal(
    decodeUtf8(encodeConfigChange({ kind: "brokers", name: "<default>" })),
    change,
  );
  deepEqual(
    parseConfigChange(
      "/n",
      encodeUtf8('{"version":1,"entity_type":"topics","entity_name":"t"}'),
    ),
    { kind: "topics", name: "t" },
  );
  equal(parseConfigChange("/n", encodeUtf8('{"entity_path":"moons/x"}')), null);
});

Deno.test("content that is not a JSON object is rejected with the znode's path", () => {
  for (const text of ["", "{", "3", "null", "\ufffd"]) {
    throws(() => parseState("/s/0", encodeUtf8(text)), LayoutError);
  }
  throws(
    () => parseTopic("/t", new Uint8Array([0xff])),
    /Znode \/t does not hold/,
  );
  throws(
    () => parseBroker("/b", encodeUtf8('{"endpoints":["nonsense"]}')),
    /Znode \/b has no endpoint in "nonsense"/,
  );
});

Deno.test("the epoch of a KRaft controller is read, and older controllers have none", () => {
  const epochOf = (text: string) => parseKraftEpoch("/c", encodeUtf8(text));
  equal(epochOf('{"brokerid":3000,"kraftControllerEpoch":7}'), 7);
  equal(epochOf('{"version":1,"brokerid":1}'), -1);
});
