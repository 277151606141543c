// Tasks on the manual's installation with TLS and SCRAM, and clients outside Kubernetes.

import { doesNotMatch, equal } from "node:assert/strict";
import { eventually } from "../../../../core/testing/wait_until.ts";
import type { Texts } from "../api.ts";
import { blocksOf } from "../manual_blocks.ts";
import {
  NO_PAUSE,
  ROLLOUT,
  type Scene,
  type Tasks,
  UPGRADE,
} from "../scene.ts";
import { MACHINE_PREFIX } from "../stand_ins/services.ts";

const NEW_CERTIFICATE =
  "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90";
const DOMAIN = "kq-nodes.default.svc.cluster.local";
const MACHINE = `${MACHINE_PREFIX}.1`;
const ISSUE =
  `[ -e ca.crt ] || ${NEW_CERTIFICATE} -subj /CN=ca -keyout ca.key -out ca.crt
  ${NEW_CERTIFICATE} -subj /CN=kq -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE \\
    -addext 'subjectAltName=DNS:*.${DOMAIN},DNS:kq.default.svc.cluster.local,DNS:*.example.com,IP:${MACHINE}'`;

function anonymous({ folder }: Scene): Texts {
  return { "security.protocol": "SSL", "ssl.ca.location": `${folder}/ca.crt` };
}

function admin(scene: Scene): Texts {
  return {
    ...anonymous(scene),
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": "SCRAM-SHA-512",
    "sasl.username": "admin",
    "sasl.password": "admin-secret",
  };
}

async function installSecured(scene: Scene): Promise<void> {
  scene.write("node-password", "node-secret\n");
  scene.write("passwords", "admin-secret,app-secret\n");
  scene.write("admin.properties", blocksOf("Run commands", "properties")[0]);
  await scene.sh(ISSUE);
  await scene.follow("Install");
  await scene.sh(`${UPGRADE} ${NO_PAUSE}`);
  await scene.startLoad(admin(scene));
}

function listTopicsFromOutside(settings: Texts): string {
  return `ip netns exec outside python -c 'import confluent_kafka; confluent_kafka.Producer(${
    JSON.stringify(settings)
  }).list_topics(timeout=5)'`;
}

export const securityTasks: Tasks = {
  "lost-volume": async (scene) => {
    await installSecured(scene);
    await scene.sh("kq user delete app --yes");
    scene.addBacklogs();
    await scene.sh(blocksOf("Replace the volumes")[2]);
    await scene.check();
    equal(await scene.sh("kq user list -o name | sort -u"), "admin\nkq-node");
  },

  "renew-certificate": async (scene) => {
    await installSecured(scene);
    const serial = await scene.sh(
      `${ISSUE}; openssl x509 -in tls.crt -noout -serial`,
    );
    await scene.follow("Renew the certificate");
    await eventually(
      () =>
        scene.sh(`for address in kq-{0,1,2}.${DOMAIN}:{9092,9093,9094}; do
        openssl s_client -connect $address </dev/null 2>/dev/null | openssl x509 -noout -serial | grep -x ${serial}
      done`),
      { intervalMs: 5000 },
    );
    await scene.check();
  },

  "node-password": async (scene) => {
    await installSecured(scene);
    const [prepare, switchUser, deleteUser] = blocksOf(
      "Change the nodes' password",
    );
    const careless = `${UPGRADE} --set scram.nodeUser=kq-node-2`;
    await scene.rejects(careless, /in an upgrade of its own first/);
    await scene.sh(prepare);
    await scene.rejects(careless, /Add kq-node to scram.superUsers/);
    await scene.sh(switchUser + deleteUser);
    // Every other pod must authenticate again.
    await scene.sh("kubectl delete pod kq-1; await_pod kq-1");
    await scene.check();
    doesNotMatch(await scene.sh("kq user list -o name"), /^kq-node$/m);
  },

  "outside-client": async (scene) => {
    await installSecured(scene);
    scene.write(
      "external.yaml",
      blocksOf("Clients outside Kubernetes", "yaml")[0],
    );
    await scene.follow("Clients outside Kubernetes");
    await scene.check();
    const settings = {
      ...admin(scene),
      "bootstrap.servers": [0, 1, 2].map((id) => `kq-${id}.example.com:9095`)
        .join(),
    };
    await scene.rejects(
      listTopicsFromOutside({
        ...settings,
        "bootstrap.servers": `kq-0.${DOMAIN}:9092`,
      }),
      /Network is unreachable/,
    );
    await scene.rejects(
      listTopicsFromOutside({ ...settings, "sasl.password": "wrong" }),
      /SASL authentication error/,
    );
    await scene.startLoad(settings, "outside");
    scene.addBacklogs();
    await scene.expectReplaced(
      3,
      () => scene.sh(`kubectl rollout restart statefulset kq; ${ROLLOUT}`),
    );
    await scene.check();
  },

  // Outside clients need a certificate even if those inside do not.
  "node-ports": async (scene) => {
    const addresses = [0, 1, 2].map((id) => `${MACHINE}:3000${id}`).join();
    scene.write(
      "admin.properties",
      "security.protocol=SSL\nssl.ca.location=/etc/kq/tls/ca.crt\n",
    );
    await scene.sh(`${ISSUE}
      kubectl create secret generic tls --from-file=tls.crt --from-file=tls.key --from-file=ca.crt
      helm install kq deploy/helm/kq --set tls.secretName=tls,tls.clientAuth=none \\
        --set 'externalAccess.enabled=true,externalAccess.service.type=NodePort,externalAccess.addresses={${addresses}}'
      ${ROLLOUT}`);
    const settings = { ...anonymous(scene), "bootstrap.servers": addresses };
    await scene.startLoad({
      ...settings,
      "ssl.certificate.location": `${scene.folder}/tls.crt`,
      "ssl.key.location": `${scene.folder}/tls.key`,
    }, "outside");
    await scene.rejects(
      listTopicsFromOutside(settings),
      /Failed to get metadata/,
    );
    await scene.check();
  },
};
