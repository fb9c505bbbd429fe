import type { NewObject, Pod } from '@kubelab/api';
import type { CachedVolume } from './plan.ts';

const IMAGE = 'registry.k8s.io/build-image/debian-base:bookworm-v1.0.6';
const DEADLINE_SECONDS = 60;
/** Deletes everything in the folder, including hidden files, and fails if something is left. */
const SCRUB = 'find /scrub -xdev -mindepth 1 -delete && test -z "$(ls -A /scrub)"';

export function recyclerName(volume: CachedVolume): string {
  return `recycler-for-${volume.metadata.name}`;
}

/** Builds the pod that empties a volume. Returns undefined unless the volume is a hostPath or NFS volume. */
export function recyclerPod(volume: CachedVolume): NewObject<Pod> | undefined {
  const { hostPath, nfs, nodeAffinity } = volume.spec ?? {};
  if (hostPath === undefined && nfs === undefined) return undefined;
  const source =
    hostPath === undefined ? { nfs: { server: '', path: '', ...nfs } } : { hostPath: { ...hostPath } };
  const required = nodeAffinity?.required;
  const nodeSelectorTerms = structuredClone(required?.nodeSelectorTerms ?? []) as never[];
  return {
    metadata: { name: recyclerName(volume), namespace: 'default' },
    spec: {
      restartPolicy: 'Never',
      activeDeadlineSeconds: DEADLINE_SECONDS,
      containers: [
        {
          name: 'pv-recycler',
          image: IMAGE,
          command: ['/bin/sh', '-c', SCRUB],
          volumeMounts: [{ name: 'vol', mountPath: '/scrub' }],
        },
      ],
      volumes: [{ name: 'vol', ...source }],
      ...(required === undefined
        ? {}
        : {
            affinity: {
              nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } },
            },
          }),
    },
  };
}
