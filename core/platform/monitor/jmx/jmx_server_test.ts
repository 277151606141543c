// The guards of the JMX port. scripts/conformance/monitoring checks that Java understands
// it.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import * as fc from "fast-check";
import {
  concatBytes,
  decodeHex,
  decodeLatin1,
  encodeHex,
  encodeUtf8,
} from "../../base/bytes.ts";
import { loadBrokerConfig } from "../../config/broker/broker_config_load.ts";
import { type Connection, type Host, sleep } from "../../host/host.ts";
import type { TlsServer } from "../../host/tls/tls.ts";
import { tlsListening } from "../../security/tls/secured_net.ts";
import {
  ODD_TEXT,
  smallTable,
} from "../../../testing/fixtures/monitor_fixture.ts";
import { simHost } from "../../../testing/sim/host.ts";
import { DecodeError, Reader } from "../../wire/reader.ts";
import { OBJECT_NAME, STRINGS } from "./java_classes.ts";
import { JavaReader, type ReadObject, RmiError } from "./java_reader.ts";
import { block, type JavaValue, serialized } from "./java_writer.ts";
import { startJmxServer } from "./jmx_server.ts";
import { DescriptorBudget } from "../../host/descriptor_budget.ts";

const GREETING = decodeHex("4a524d4900024b000000000000");
const SERVER = new Uint8Array(22).fill(100, 7, 8);
/** As Java's stubs have them. */
const NEW_CLIENT = -1089742558549201240n;
const QUERY_NAMES = 9152567528369059802n;

const bytesOf = (values: JavaValue[]) =>
  concatBytes(Array.from(serialized(0x50, values), (piece) => piece.slice()));

function call(
  object: Uint8Array,
  method: bigint,
  ...given: JavaValue[]
): Uint8Array {
  return bytesOf([
    block((out) => {
      out.raw(object);
      out.int32(-1);
      out.bigInt64(method);
    }),
    ...given,
  ]);
}

class Scene {
  readonly lines: string[] = [];
  passwords = "# readers\nann secret\n";
  access = "";
  constructor(readonly host: Host) {}

  start(...overrides: string[]) {
    return startJmxServer({
      host: {
        ...this.host,
        readFile: (path) =>
          encodeUtf8(path === "/access" ? this.access : this.passwords),
      },
      config: loadBrokerConfig({ overrides }).config,
      inheritedPort: 9999,
      table: smallTable,
      tls: () =>
        Promise.resolve(tlsListening({
          server: () => ({ clientCertificate: "required" }) as TlsServer,
          allowsPlain: true,
          descriptors: new DescriptorBudget(() => null),
          logger: () => {},
        })),
      logger: (line) => this.lines.push(line),
    });
  }

  connect(): Promise<Connection> {
    return this.host.net.connect({ host: "127.0.0.1", port: 9999 });
  }

  /** Returns what the server sends after the greeting, until it closes at a surplus byte. */
  async ask(sent: Uint8Array, greeting = GREETING): Promise<Uint8Array> {
    const io = await this.connect();
    await io.write(concatBytes([greeting, sent, Uint8Array.of(0)])).catch(
      () => {},
    );
    const all = new Uint8Array(10_000);
    for (let size = 0;;) {
      const count = await io.read(all.subarray(size)).catch(() => null);
      if (count === null) return all.subarray(all[2] + 7, size);
      size += count;
    }
  }

  logIn(...items: string[]): Promise<Uint8Array> {
    return this.ask(call(SERVER, NEW_CLIENT, { of: STRINGS, items }));
  }
}

function test(name: string, run: (scene: Scene) => Promise<void>): void {
  Deno.test(name, () => {
    const sim = simHost(3);
    return sim.run(() => run(new Scene(sim.host)));
  });
}

/** What the object in a response has after its fields. */
function contentOf(response: Uint8Array): unknown[] {
  const stream = new JavaReader(new Reader(response.subarray(1)));
  stream.next();
  return (stream.next() as ReadObject).more;
}

test("with an access file, only its users can connect", async (scene) => {
  scene.passwords = "ann secret\nbob secret\neve secret\n";
  scene.access =
    "ann readonly\nbob readwrite \\\n  unregister\n#eve readonly\n";
  await scene.start("jmx.password.file=/passwords", "jmx.access.file=/access");
  for (const user of ["ann", "bob", "eve"]) {
    const response = decodeLatin1(await scene.logIn(user, "secret"));
    deepEqual(response.includes("SecurityException"), user === "eve", user);
  }
});

test("only authenticated clients can read MBeans", async (scene) => {
  await scene.start("jmx.password.file=/passwords");
  for (
    const wrong of [[], ["ann"], ["ann", "Secret"], ["bob", "secret"], [
      "#",
      "readers",
    ]]
  ) {
    match(decodeLatin1(await scene.logIn(...wrong)), /SecurityException/);
  }
  const query = (object: Uint8Array) =>
    scene.ask(
      call(
        object,
        QUERY_NAMES,
        { of: OBJECT_NAME, more: ["java.*:*"] },
        null,
        null,
      ),
    );
  match(decodeLatin1(await query(SERVER)), /SecurityException/);
  match(
    decodeLatin1(await query(SERVER.with(7, 101))),
    /NoSuchObjectException/,
  );
  const [, id] = contentOf(await scene.logIn("ann", "secret"));
  const [, name] = contentOf(await query(id as Uint8Array));
  deepEqual((name as ReadObject).more, ["java.lang:type=Memory"]);
  scene.passwords = "ann";
  match(decodeLatin1(await scene.logIn("ann", "secret")), /SecurityException/);
  ok(!/secret/i.test(scene.lines.join()));
});

test("a plain connection does not get around required client certificates", async (scene) => {
  await scene.start("jmx.password.file=/passwords", "jmx.ssl=true");
  match(
    decodeLatin1(await scene.logIn("ann", "secret")),
    /a client certificate is required/,
  );
});

test("JMX does not start unprotected on a non-local address, nor on a port in use", async (scene) => {
  for (const half of ["jmx.ssl=true", "jmx.password.file=/passwords"]) {
    await rejects(
      scene.start("jmx.host=0.0.0.0", half),
      /other machines/,
    );
  }
  scene.passwords = "ann salt hash SHA3-512";
  await rejects(
    scene.start("jmx.password.file=/p"),
    /\/p:1: expected USER PASSWORD/,
  );
  await scene.start();
  await rejects(scene.start("jmx.port=9999"), /set another jmx.port/);
  equal(await scene.start(), null, "a port of the environment's ends no start");
});

test("bad calls and silent clients lose only their own connections", async (scene) => {
  await scene.start();
  const first = await scene.connect();
  await sleep(scene.host.clock, 100);
  for (let count = 0; count < 64; count++) await scene.connect();
  equal(await first.read(new Uint8Array(1)), null);
  await scene.ask(GREETING, encodeUtf8("GET / HTTP/1.1"));
  await scene.logIn("x".repeat(60_000), "x".repeat(60_000));
  await scene.ask(
    concatBytes([call(SERVER, NEW_CLIENT), new Uint8Array(999).fill(0x73)]),
  );
  match(
    scene.lines.join(),
    /no greeting.*more than 65536 bytes.*nested too deeply/,
  );
  match(decodeLatin1(await scene.logIn()), /RMIConnectionImpl_Stub/);
});

Deno.test("strings are in Java's own UTF-8", () => {
  equal(encodeHex(bytesOf(["\0ü😀"])), "50aced000574000ac080c3bceda0bdedb880");
  equal(
    new JavaReader(new Reader(bytesOf([ODD_TEXT]).subarray(1))).next(),
    ODD_TEXT,
  );
});

Deno.test("corrupt objects are either read or rejected, with no other failure", async () => {
  const name = { of: OBJECT_NAME, more: ["a:b=c"] };
  const whole = bytesOf([{ of: STRINGS, items: [name, name, null] }]).subarray(
    1,
  );
  const byte = fc.oneof(fc.nat(255), fc.integer({ min: 0x70, max: 0x7e }));
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(whole.length - 1), byte)),
      (changes) => {
        try {
          new JavaReader(
            new Reader(
              changes.reduce((bytes, change) => bytes.with(...change), whole),
            ),
          ).next();
        } catch (error) {
          ok(
            error instanceof RmiError || error instanceof DecodeError,
            `${error}`,
          );
        }
      },
    ),
    { numRuns: 2000 },
  );
});
