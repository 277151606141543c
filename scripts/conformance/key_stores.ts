// Compares kq's loader of key stores and trust stores with Kafka's: see scripts/conformance/key_stores

import { X509Certificate } from "node:crypto";
import { brokerConfig } from "../../core/platform/config/broker/broker_config.ts";
import { ConfigError } from "../../core/platform/config/config_error.ts";
import { readConfig } from "../../core/platform/config/table.ts";
import { systemHost } from "../../core/platform/host/system_host.ts";
import { certificatesIn } from "../../core/platform/host/tls/chain.ts";
import { tlsServerOf } from "../../core/platform/security/tls/server_tls.ts";
import { kafkaClassPath } from "../harness/java/apache_kafka.ts";

/** Setting names without `ssl.`. */
type Settings = Readonly<Record<string, string>>;
type Forms = Readonly<Record<string, Settings>>;

const KEY_KINDS = ["rsa", "rsa-intermediate", "p256", "p384", "ed25519"];

const OPENSSL_SCRIPT = `
printf 'basicConstraints=critical,CA:true\n' > ca.ext
printf 'subjectAltName=DNS:localhost\n' > own.ext
openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -out root.crt -subj /CN=root -set_serial 1
ec='-newkey ec -pkeyopt ec_paramgen_curve'
openssl req -x509 $ec:P-256 -nodes -keyout other.key -out other.crt -subj /CN=other -set_serial 2
openssl req -newkey rsa:2048 -nodes -keyout middle.key -subj /CN=middle |
  openssl x509 -req -CA root.crt -CAkey root.key -extfile ca.ext -set_serial 3 -out middle.crt
cat root.crt other.crt > bundle.crt
(openssl x509 -text -in root.crt; cat other.crt) | sed 's/$/\r/' > text.crt
openssl pkcs12 -export -nokeys -in bundle.crt -passout pass:store-pw -out trust.p12
for kind; do (
  mkdir $kind; cd $kind; ca=root
  case $kind in
    rsa) new='-newkey rsa:2048';;
    rsa-intermediate) new='-newkey rsa:3072'; ca=middle;;
    p256) new=$ec:P-256;;
    p384) new=$ec:P-384; ca=middle;;
    *) new="-newkey $kind";;
  esac
  openssl req $new -nodes -keyout own.key -subj /CN=localhost |
    openssl x509 -req -CA ../$ca.crt -CAkey ../$ca.key -extfile ../own.ext -set_serial 4 -out chain.crt
  [ $ca = root ] || cat ../middle.crt >> chain.crt
  cat ../root.crt >> chain.crt
  p12() { openssl pkcs12 -export -inkey own.key -in chain.crt -name own -passout pass:store-pw -out "$@"; }
  p12 openssl.p12
  p12 legacy.p12 -legacy
  p12 des3.p12 -keypbe PBE-SHA1-3DES -certpbe PBE-SHA1-3DES -macalg sha1
  p12 plain-certificates.p12 -certpbe NONE
  p12 sha512.p12 -macalg sha512 -keypbe AES-128-CBC
  p12 no-mac.p12 -nomac
  p12 empty-password.p12 -passout pass:
  head -c 500 openssl.p12 > truncated.p12
  cat own.key chain.crt > key-first.pem
  cat chain.crt own.key | sed 's/$/\r/' > key-last.pem
  openssl pkcs12 -in openssl.p12 -passin pass:store-pw -nodes -out bags.pem
  pkcs8() { openssl pkcs8 -topk8 -in own.key -passout pass:key-pw "$@"; cat chain.crt; }
  pkcs8 -v1 PBE-SHA1-3DES > des3.pem
  pkcs8 -v2 aes-256-cbc > aes.pem
) done
`;

function file(
  store: "keystore" | "truststore",
  type: string,
  location: string,
  password: string | null = type === "PEM" ? null : "store-pw",
): Settings {
  return {
    [`${store}.type`]: type,
    [`${store}.location`]: location,
    ...password === null ? {} : { [`${store}.password`]: password },
  };
}

/** Both loaders must reject the forms whose names start with "invalid". */
function keyStores(kind: string): Forms {
  const store = (type: string, name: string, password?: string) =>
    file("keystore", type, `${kind}/${name}`, password);
  const keyPassword = { "key.password": "key-pw" };
  const forms: Record<string, Settings> = {
    "PKCS12 declared as JKS": store("JKS", "PKCS12.key"),
    "JKS declared as PKCS12": store("PKCS12", "JKS.key"),
    "JKS with a non-ASCII password": {
      ...store("JKS", "JKS.unicode", "gehéim€"),
      "key.password": "store-pw",
    },
    "PKCS12 with a non-ASCII alias": store("PKCS12", "PKCS12.unicode"),
    "PKCS12 with a secret key": store("PKCS12", "PKCS12.secret"),
    "JCEKS": store("JCEKS", "JCEKS.key"),
    "empty-password.p12": store("PKCS12", "empty-password.p12", ""),
    "inline PEM": {
      "keystore.type": "PEM",
      "keystore.key": Deno.readTextFileSync(`${kind}/own.key`),
      "keystore.certificate.chain": Deno.readTextFileSync(`${kind}/chain.crt`),
    },
    "invalid: truncated": store("PKCS12", "truncated.p12"),
    "invalid: PEM without its password": store("PEM", "des3.pem"),
  };
  for (const type of ["JKS", "PKCS12"]) {
    const twoPasswords = store(type, `${type}.key-password`);
    forms[type] = store(type, `${type}.key`);
    forms[`${type} with CAs`] = store(type, `${type}.both`);
    forms[`${type} with a key password`] = { ...twoPasswords, ...keyPassword };
    forms[`invalid: ${type}, wrong key password`] = twoPasswords;
    forms[`invalid: ${type}, wrong password`] = store(type, `${type}.key`, "x");
    forms[`invalid: ${type} without a key`] = store(type, `${type}.trust`);
  }
  const p12 = "openssl legacy des3 plain-certificates sha512 no-mac";
  for (const name of p12.split(" ")) {
    forms[`${name}.p12`] = store("PKCS12", `${name}.p12`);
  }
  for (const name of ["key-first.pem", "key-last.pem", "bags.pem"]) {
    forms[name] = store("PEM", name);
  }
  for (const name of ["des3.pem", "aes.pem"]) {
    forms[name] = { ...store("PEM", name), ...keyPassword };
  }
  return forms;
}

function trustStores(kind: string): Forms {
  const store = (type: string, path: string, password?: string | null) =>
    file("truststore", type, path, password);
  const forms: Record<string, Settings> = {
    "JCEKS": store("JCEKS", `${kind}/JCEKS.trust`),
    "OpenSSL's PKCS12": store("PKCS12", "trust.p12"),
    "PEM": store("PEM", "bundle.crt"),
    "PEM with text and CRLF": store("PEM", "text.crt"),
    "inline PEM": {
      "truststore.type": "PEM",
      "truststore.certificates": Deno.readTextFileSync("bundle.crt"),
    },
  };
  for (const type of ["JKS", "PKCS12"]) {
    const base = `${kind}/${type}`;
    forms[type] = store(type, `${base}.trust`);
    forms[`${type} without its password`] = store(type, `${base}.trust`, null);
    forms[`${type} with a key`] = store(type, `${base}.both`);
    forms[`${type} with a key password`] = store(type, `${base}.key-password`);
    forms[`${type}, pinned`] = store(type, `${base}.pinned`);
    forms[`invalid: ${type}, wrong password`] = store(
      type,
      `${base}.trust`,
      "x",
    );
  }
  return forms;
}

/** Every form is paired with a plain one, so that one error does not hide another. */
function pairsOf(kind: string): [name: string, settings: Settings][] {
  const [keys, trusts] = [keyStores(kind), trustStores(kind)];
  const plain = ["JKS", "PKCS12", "PEM"];
  return [
    ...Object.keys(keys).map((key, i) => [key, plain[i % 3]]),
    ...Object.keys(trusts).map((trust, i) => [plain[i % 2], trust]),
  ].map(([key, trust]) => [
    `${kind}; key store ${key}; trust store ${trust}`,
    { ...keys[key], ...trusts[trust] },
  ]);
}

/** The result in the format of KeyStoreCases.java. */
async function loadWithKq(settings: Settings): Promise<string> {
  const serials = (pem: string) =>
    certificatesIn(pem).map((der) =>
      parseInt(new X509Certificate(der).serialNumber, 16)
    );
  const config = readConfig(
    brokerConfig,
    new Map(Object.entries(settings).map(([k, text]) => [`ssl.${k}`, text])),
  );
  try {
    const server = await tlsServerOf("SSL", config, "required", systemHost);
    const trusted = serials(server.authorities ?? "").sort();
    return `chain ${serials(server.identity.chain)} trusts ${trusted}`;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    return `error: ${error.message}`;
  }
}

function verdictOf(name: string, kafka: string, kq: string): string {
  const [kafkaFails, kqFails] = [kafka, kq].map((result) =>
    result.startsWith("error")
  );
  if (kafka === kq || kafkaFails && kqFails) return "same";
  if (kafkaFails && !name.includes("invalid")) return "only kq loads";
  return "FAILED";
}

async function run(command: string, args: string[]): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(command, { args })
    .output();
  const decoder = new TextDecoder();
  if (!success) throw new Error(`${command} failed: ${decoder.decode(stderr)}`);
  return decoder.decode(stdout);
}

const classPath = await kafkaClassPath();
if (classPath === null) throw new Error("This needs a JDK and Maven");
const folder = Deno.makeTempDirSync({ prefix: "kq-key-stores-" });
try {
  Deno.chdir(folder);
  await run("sh", ["-ec", OPENSSL_SCRIPT, "sh", ...KEY_KINDS]);
  const pairs = KEY_KINDS.flatMap(pairsOf);
  for (const [i, [, settings]] of pairs.entries()) {
    const lines = Object.entries(settings).map(([k, v]) =>
      `ssl.${k}=${v.replaceAll("\n", "\\n")}\n`
    );
    Deno.writeTextFileSync(`${i}.properties`, lines.join(""));
  }
  const results = (await run("java", [
    "-Dfile.encoding=UTF-8",
    "-cp",
    classPath,
    `${import.meta.dirname}/KeyStoreCases.java`,
    ...KEY_KINDS,
  ])).split("\n").filter((line) => /^(chain|error)/.test(line));
  const counts: Record<string, number> = {};
  for (const [i, [name, settings]] of pairs.entries()) {
    const kq = await loadWithKq(settings);
    const verdict = verdictOf(name, results[i], kq);
    counts[verdict] = (counts[verdict] ?? 0) + 1;
    if (verdict === "same") continue;
    console.log(`${verdict}: ${name}\n  Kafka: ${results[i]}\n  kq: ${kq}`);
  }
  const { FAILED: failed = 0, ...rest } = counts;
  console.log(Object.entries(rest).map((row) => row.join(": ")).join(", "));
  console.log(`${pairs.length - failed} passed, ${failed} failed`);
  Deno.exitCode = failed === 0 ? 0 : 1;
} finally {
  Deno.chdir(import.meta.dirname!);
  Deno.removeSync(folder, { recursive: true });
}
