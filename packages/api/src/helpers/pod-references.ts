/** Finds the API objects that a pod refers to. */
import type { Pod, Volume } from '../generated/types.ts';
import { claimNamesOf } from './volume-match.ts';

/** Returns the names of all Secrets that the pod references in any field. */
export function secretsOf(pod: Pod): Set<string> {
  const { imagePullSecrets = [], volumes = [] } = pod.spec;
  return setOfNames([
    ...imagePullSecrets.map(({ name }) => name),
    ...envReferences(pod, 'secret'),
    ...volumes.flatMap(volumeSecrets),
  ]);
}

export function configMapsOf(pod: Pod): Set<string> {
  const sources = (pod.spec.volumes ?? []).flatMap((volume) => [
    volume,
    ...(volume.projected?.sources ?? []),
  ]);
  return setOfNames([...envReferences(pod, 'configMap'), ...sources.map(({ configMap }) => configMap?.name)]);
}

function setOfNames(names: readonly (string | undefined)[]): Set<string> {
  return new Set(names.filter((name): name is string => Boolean(name)));
}

/**
 * Returns the resource type of the first API object that the pod references. Static pods must not reference
 * any.
 */
export function apiReferenceOf(pod: Pod): string | undefined {
  const { serviceAccountName, resourceClaims = [], volumes = [] } = pod.spec;
  const sources = volumes.flatMap(({ projected }) => projected?.sources ?? []);
  const found: readonly (readonly [resource: string, isFound: boolean])[] = [
    ['serviceaccounts', Boolean(serviceAccountName) || sources.some((source) => source.serviceAccountToken)],
    ['secrets', secretsOf(pod).size > 0],
    ['configmaps', configMapsOf(pod).size > 0],
    ['persistentvolumeclaims', claimNamesOf(pod).length > 0],
    ['clustertrustbundles', sources.some(({ clusterTrustBundle }) => clusterTrustBundle !== undefined)],
    ['podcertificates', sources.some(({ podCertificate }) => podCertificate !== undefined)],
    ['csidrivers', volumes.some(({ csi }) => csi !== undefined)],
    ['resourceclaims', resourceClaims.length > 0],
  ];
  return found.find(([, isFound]) => isFound)?.[0];
}

function envReferences({ spec }: Pod, kind: 'secret' | 'configMap') {
  const containers = [
    ...(spec.initContainers ?? []),
    ...spec.containers,
    ...(spec.ephemeralContainers ?? []),
  ];
  return containers.flatMap((container) => [
    ...(container.envFrom ?? []).map((from) =>
      kind === 'secret' ? from.secretRef?.name : from.configMapRef?.name,
    ),
    ...(container.env ?? []).map(({ valueFrom }) =>
      kind === 'secret' ? valueFrom?.secretKeyRef?.name : valueFrom?.configMapKeyRef?.name,
    ),
  ]);
}

function volumeSecrets(volume: Volume): (string | undefined)[] {
  return [
    volume.secret?.secretName,
    ...(volume.projected?.sources ?? []).map((source) => source.secret?.name),
    volume.azureFile?.secretName,
    volume.cephfs?.secretRef?.name,
    volume.cinder?.secretRef?.name,
    volume.csi?.nodePublishSecretRef?.name,
    volume.flexVolume?.secretRef?.name,
    volume.iscsi?.secretRef?.name,
    volume.rbd?.secretRef?.name,
    volume.scaleIO?.secretRef?.name,
    volume.storageos?.secretRef?.name,
  ];
}
