import { type Container, isMirrorPod, type Pod, secretsOf, ServiceAccount, type Volume } from '@kubelab/api';
import { type Clock, type Random, randomSuffix } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, isCoreObject, refused } from '../contracts/admission.ts';
import type { Lookup } from '../objects/lookup.ts';
import { unlistedSecret } from './mountable-secrets.ts';

const DEFAULT_NAME = 'default';
export const TOKEN_MOUNT_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const TOKEN_SECONDS = 3607;
/**
 * How many times to look for a namespace's default ServiceAccount, which a controller creates shortly after
 * the namespace.
 */
const DEFAULT_ACCOUNT_ATTEMPTS = 20;
const DEFAULT_ACCOUNT_PAUSE_MS = 100;

/**
 * Assigns a service account to each new pod, and mounts a volume with the token, the API server's CA
 * certificate and the namespace.
 */
export function serviceAccountAdmission(deps: {
  readonly lookup: Lookup;
  readonly random: Random;
  readonly clock: Clock;
}): AdmissionPlugin {
  return {
    name: 'ServiceAccount',
    async admit(attributes) {
      if (!isCoreObject(attributes, 'pods') || attributes.operation !== 'CREATE') return;
      const pod = attributes.object as Pod;
      if (isMirrorPod(pod)) {
        refuseMirrorPod(attributes, pod);
        return;
      }
      pod.spec.serviceAccountName ||= DEFAULT_NAME;
      const account = await accountOf(deps, attributes, pod);
      if (wantsToken(pod, account)) mountToken(pod, deps.random);
      if ((pod.spec.imagePullSecrets ?? []).length === 0 && (account.imagePullSecrets ?? []).length > 0) {
        pod.spec.imagePullSecrets = structuredClone(account.imagePullSecrets);
      }
    },
    // This runs after the webhooks, which may add Secrets to the pod or change its account.
    async validate(attributes) {
      const isDebugged = attributes.subresource === 'ephemeralcontainers';
      const isNew = isCoreObject(attributes, 'pods') && attributes.operation === 'CREATE';
      const pod = attributes.object as Pod;
      if (!(isDebugged || isNew) || !pod.spec.serviceAccountName) return;
      const why = unlistedSecret(
        pod,
        await accountOf(deps, attributes, pod),
        attributes.old as Pod | undefined,
      );
      if (why !== undefined) throw refused(attributes, why);
    },
  };
}

/**
 * Rejects a mirror pod that references a service account or a secret, because static pods may not use the
 * API.
 */
function refuseMirrorPod(attributes: Attributes, pod: Pod): void {
  if (pod.spec.serviceAccountName) {
    throw refused(attributes, 'a mirror pod may not reference service accounts');
  }
  const hasToken = (pod.spec.volumes ?? []).some(({ projected }) =>
    projected?.sources?.some((source) => source.serviceAccountToken),
  );
  if (hasToken || secretsOf(pod).size > 0)
    throw refused(attributes, 'a mirror pod may not reference secrets');
}

async function accountOf(
  { lookup, clock }: { lookup: Lookup; clock: Clock },
  attributes: Attributes,
  pod: Pod,
): Promise<ServiceAccount> {
  const name = pod.spec.serviceAccountName;
  const key = `${attributes.namespace}/${name}`;
  const attempts = name === DEFAULT_NAME ? DEFAULT_ACCOUNT_ATTEMPTS : 1;
  for (let attempt = 1; ; attempt++) {
    const found = await lookup.fresh(ServiceAccount, key);
    if (found !== undefined) return found;
    if (attempt >= attempts)
      throw refused(
        attributes,
        `error looking up service account ${key}: serviceaccount "${name}" not found`,
      );
    await clock.sleep(DEFAULT_ACCOUNT_PAUSE_MS);
  }
}

function wantsToken(pod: Pod, account: ServiceAccount): boolean {
  return pod.spec.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true;
}

/** Mounts the token at the usual path, in each container that has no other mount there. */
function mountToken(pod: Pod, random: Random): void {
  const existing = (pod.spec.volumes ?? []).find((volume) => isTokenVolume(volume));
  const name = existing?.name ?? freeName(pod, random);
  const mount = { name, readOnly: true, mountPath: TOKEN_MOUNT_PATH };
  let isUsed = false;
  for (const container of [...(pod.spec.initContainers ?? []), ...pod.spec.containers] as Container[]) {
    if ((container.volumeMounts ?? []).some(({ mountPath }) => mountPath === TOKEN_MOUNT_PATH)) continue;
    container.volumeMounts = [...(container.volumeMounts ?? []), { ...mount }];
    isUsed = true;
  }
  if (isUsed && existing === undefined) pod.spec.volumes = [...(pod.spec.volumes ?? []), tokenVolume(name)];
}

function isTokenVolume(volume: Volume): boolean {
  return volume.name.startsWith('kube-api-access-') && volume.projected !== undefined;
}

function freeName(pod: Pod, random: Random): string {
  const taken = new Set((pod.spec.volumes ?? []).map((volume) => volume.name));
  for (;;) {
    const name = `kube-api-access-${randomSuffix(random)}`;
    if (!taken.has(name)) return name;
  }
}

function tokenVolume(name: string): Volume {
  const namespaceItem = {
    path: 'namespace',
    fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' },
  };
  return {
    name,
    projected: {
      sources: [
        { serviceAccountToken: { expirationSeconds: TOKEN_SECONDS, path: 'token' } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        { downwardAPI: { items: [namespaceItem] } },
      ],
      defaultMode: 0o644,
    },
  };
}
