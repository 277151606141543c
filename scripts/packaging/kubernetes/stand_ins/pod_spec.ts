// Turns a pod's manifest into a container: its variables, volumes and user. Only the first
// container runs, and resource limits have no effect.

import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import {
  type ContainerSpec,
  type Mount,
  shell,
} from "../../containers/engine.ts";
import { put } from "../../tree.ts";
import { call, pathOf, type Resource, type Texts } from "../api.ts";
import { type Claim, volumeFolder } from "./volumes.ts";

export interface Probe {
  readonly exec?: { readonly command: string[] };
  readonly httpGet?: { readonly path: string; readonly port: string | number };
  readonly periodSeconds: number;
  readonly timeoutSeconds: number;
  readonly failureThreshold: number;
}

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: {
    readonly fieldRef?: { readonly fieldPath: string };
    readonly secretKeyRef?: { readonly name: string; readonly key: string };
  };
}

interface Volume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: {
    readonly secretName: string;
    readonly defaultMode: number;
  };
  readonly configMap?: { readonly name: string; readonly defaultMode: number };
}

interface PodContainer {
  readonly name: string;
  readonly image: string;
  readonly command?: string[];
  readonly args?: string[];
  readonly env?: readonly Variable[];
  readonly ports?: readonly { name: string; containerPort: number }[];
  readonly volumeMounts?: readonly {
    name: string;
    mountPath: string;
    subPath?: string;
  }[];
  readonly securityContext?: { readonly readOnlyRootFilesystem?: boolean };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

export interface Pod extends Resource {
  readonly spec: {
    readonly nodeName?: string;
    readonly containers: readonly PodContainer[];
    readonly volumes?: readonly Volume[];
    readonly restartPolicy: "Always" | "OnFailure" | "Never";
    readonly terminationGracePeriodSeconds: number;
    readonly securityContext: {
      runAsUser?: number;
      runAsGroup?: number;
      fsGroup?: number;
    };
  };
}

/** @throws If a Secret, a ConfigMap or a variable's source is missing. */
export async function containerSpecOf(
  pod: Pod,
  work: string,
): Promise<ContainerSpec> {
  const {
    containers: [container],
    securityContext: { runAsUser, runAsGroup = 0 },
  } = pod.spec;
  const env: Record<string, string> = {};
  const expand = (text: string): string =>
    text.replace(
      /\$\$|\$\((\w+)\)/g,
      (all, name) => name ? env[name] ?? all : "$",
    );
  for (const variable of container.env ?? []) {
    env[variable.name] = variable.valueFrom
      ? await lookUp(pod, variable)
      : expand(variable.value ?? "");
  }
  const mounts: Mount[] = [{ source: `${work}/hosts`, target: "/etc/hosts" }];
  for (
    const { name, mountPath, subPath = "" } of container.volumeMounts ?? []
  ) {
    const volume = pod.spec.volumes!.find((each) => each.name === name)!;
    mounts.push({
      source: `${await prepareVolume(pod, volume, work)}/${subPath || "."}`,
      target: mountPath,
    });
  }
  return {
    names: [pod.metadata.name],
    entrypoint: container.command?.map(expand),
    command: container.args?.map(expand),
    env,
    mounts,
    user: runAsUser === undefined ? undefined : `${runAsUser}:${runAsGroup}`,
    isReadOnly: container.securityContext?.readOnlyRootFilesystem,
  };
}

/** The folder of the volumes that end with the pod. */
export function podFolder({ metadata }: Pod, work: string): string {
  return `${work}/pods/${metadata.uid}`;
}

/** Updates the files of the Secrets and ConfigMaps that have changed. */
export async function refreshVolumes(pod: Pod, work: string): Promise<void> {
  for (const volume of pod.spec.volumes ?? []) {
    if (volume.secret ?? volume.configMap) {
      await prepareVolume(pod, volume, work);
    }
  }
}

async function read<T = { data?: Texts; metadata: Texts }>(
  { metadata: { namespace } }: Pod,
  kind: string,
  name: string,
): Promise<T> {
  const found = await call<T>("GET", pathOf(kind, { namespace, name }));
  if (found === null) throw new Error(`${kind} "${name}" not found`);
  return found;
}

async function lookUp(
  pod: Pod,
  { name, valueFrom }: Variable,
): Promise<string> {
  const { fieldRef, secretKeyRef } = valueFrom!;
  if (secretKeyRef) {
    const { data } = await read(pod, "secrets", secretKeyRef.name);
    return atob(data![secretKeyRef.key]);
  }
  const path = fieldRef?.fieldPath ?? "";
  const label = /^metadata\.labels\['(.*)'\]$/.exec(path)?.[1];
  if (label !== undefined) return pod.metadata.labels?.[label] ?? "";
  const value = {
    "metadata.name": pod.metadata.name,
    "metadata.namespace": pod.metadata.namespace,
    "spec.nodeName": pod.spec.nodeName,
  }[path];
  if (value !== undefined) return value;
  throw new Error(
    `the stand-in for the kubelet does not know the source of ${name}`,
  );
}

/** @returns The volume's folder. It is empty unless the volume is a claim, a Secret or a ConfigMap. */
async function prepareVolume(
  pod: Pod,
  { name, persistentVolumeClaim, secret, configMap }: Volume,
  work: string,
): Promise<string> {
  const group = `${pod.spec.securityContext.fsGroup ?? 0}`;
  if (persistentVolumeClaim) {
    const { spec } = await read<Claim>(
      pod,
      "persistentvolumeclaims",
      persistentVolumeClaim.claimName,
    );
    const folder = volumeFolder(work, spec.volumeName!);
    await shell('chgrp "$2" "$1"; chmod 2775 "$1"', [folder, group]);
    return folder;
  }
  const folder = `${podFolder(pod, work)}/${name}`;
  Deno.mkdirSync(folder, { recursive: true });
  const source = secret ?? configMap;
  Deno.chmodSync(folder, source ? 0o755 : 0o777);
  if (source === undefined) return folder;
  const { data = {}, metadata } = secret
    ? await read(pod, "secrets", secret.secretName)
    : await read(pod, "configmaps", configMap!.name);
  const version = `..${metadata.resourceVersion}`;
  if (existsSync(`${folder}/${version}`)) return folder;
  Deno.mkdirSync(`${folder}/${version}`);
  for (const [key, text] of Object.entries(data)) {
    put(
      `${folder}/${version}/${key}`,
      secret ? Buffer.from(text, "base64") : text,
      source.defaultMode,
    );
  }
  // As the kubelet does: all files change at once, by a swap of the link ..data.
  await shell(
    `cd "$1"; chgrp -R "$3" "$2"; ln -s "$2" ..new; mv -T ..new ..data; shift 3
    for key; do [ -L "$key" ] || ln -s "..data/$key" "$key"; done`,
    [folder, version, group, ...Object.keys(data)],
  );
  return folder;
}
