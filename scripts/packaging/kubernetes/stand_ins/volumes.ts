// Stands in for a storage driver, with the classes `standard` and `fast`. A volume is a folder
// that every machine can mount. Its capacity is only a number.

import { call, pathOf, type Resource, type Texts, watch } from "../api.ts";

const VOLUMES = "/api/v1/persistentvolumes";
const DRIVER = "folders.example.com";

export interface Claim extends Resource {
  readonly spec: {
    readonly accessModes: readonly string[];
    readonly storageClassName: string;
    readonly volumeName?: string;
    readonly resources: { readonly requests: Texts };
  };
  readonly status: { readonly capacity?: Texts };
}

export function volumeFolder(work: string, name: string): string {
  return `${work}/volumes/${name}`;
}

export async function startProvisioner(work: string): Promise<void> {
  for (const name of ["standard", "fast"]) {
    const annotations = {
      "storageclass.kubernetes.io/is-default-class": `${name === "standard"}`,
    };
    await call("POST", "/apis/storage.k8s.io/v1/storageclasses", {
      metadata: { name, annotations },
      provisioner: DRIVER,
      allowVolumeExpansion: true,
    });
  }
  const created = new Set<string>();
  const nameOf = ({ metadata }: Claim): string => `pvc-${metadata.uid}`;
  watch<Claim>("/api/v1/persistentvolumeclaims", async (claims) => {
    for (const name of created.difference(new Set(claims.map(nameOf)))) {
      created.delete(name);
      await call("DELETE", `${VOLUMES}/${name}`);
      // The pod of a forced deletion may still write, so its files can remain.
      await Deno.remove(volumeFolder(work, name), { recursive: true }).catch(
        () => {},
      );
    }
    for (const claim of claims) {
      const name = nameOf(claim);
      if (created.has(name)) await expand(name, claim);
      else await create(work, name, claim);
      created.add(name);
    }
  });
}

async function create(
  work: string,
  name: string,
  { metadata, spec }: Claim,
): Promise<void> {
  Deno.mkdirSync(`${volumeFolder(work, name)}/lost+found`, { recursive: true });
  await call("POST", VOLUMES, {
    metadata: { name },
    spec: {
      accessModes: spec.accessModes,
      storageClassName: spec.storageClassName,
      capacity: spec.resources.requests,
      csi: { driver: DRIVER, volumeHandle: name },
      claimRef: {
        namespace: metadata.namespace,
        name: metadata.name,
        uid: metadata.uid,
      },
    },
  });
}

async function expand(
  name: string,
  { metadata, spec, status }: Claim,
): Promise<void> {
  const capacity = spec.resources.requests;
  if (!status.capacity || status.capacity.storage === capacity.storage) return;
  await call("PATCH", `${VOLUMES}/${name}`, { spec: { capacity } });
  await call("PATCH", `${pathOf("persistentvolumeclaims", metadata)}/status`, {
    status: { capacity },
  });
}
