/** Generates small, crowded clusters in which the rules that depend on other pods often matter. */
import type {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  StorageClass,
} from '@kubelab/api';
import { seededRandom } from '@kubelab/component-base';
import { node, pod } from './fixtures.ts';

const HOSTNAME = 'kubernetes.io/hostname';
const CLAIMS = ['exclusive', 'small', 'large'];

function metadataOf(name: string, namespace?: string) {
  return { name, ...(namespace && { namespace }), uid: name, resourceVersion: '1', creationTimestamp: '' };
}

export function randomCluster(seed: number) {
  const random = seededRandom(seed);
  const pick = <const T>(...from: readonly T[]) => from[random.int(from.length)] as T;
  const times = <T>(count: number, make: (index: number) => T) =>
    Array.from({ length: count }, (_, index) => make(index));
  const sometimes = <T>(oneIn: number, make: () => T) =>
    times(random.int(oneIn) === 0 ? pick(1, 1, 2) : 0, make);
  const labels = () => ({ app: pick('a', 'b', 'c') });
  const topology = () => ({ topologyKey: pick(HOSTNAME, 'zone'), labelSelector: { matchLabels: labels() } });
  const term = () => ({ ...topology(), ...pick({}, {}, { namespaceSelector: {} }) });
  const rules = (oneIn: number) => ({
    requiredDuringSchedulingIgnoredDuringExecution: sometimes(oneIn, term),
    preferredDuringSchedulingIgnoredDuringExecution: sometimes(3, () => ({
      weight: pick(1, 50),
      podAffinityTerm: term(),
    })),
  });
  const randomPod = (name: string, spec: Partial<Pod['spec']> = {}) =>
    pod(name, {
      cpu: pick('100m', '1', '2'),
      labels: labels(),
      namespace: pick('default', 'default', 'default', 'other'),
      spec: {
        priority: random.int(3),
        affinity: { podAffinity: rules(6), podAntiAffinity: rules(3) },
        topologySpreadConstraints: sometimes(3, () => ({
          ...topology(),
          maxSkew: 1,
          minDomains: pick(1, 1, 3),
          whenUnsatisfiable: pick('DoNotSchedule', 'DoNotSchedule', 'ScheduleAnyway'),
        })),
        volumes: sometimes(5, () => ({
          name: 'data',
          persistentVolumeClaim: { claimName: pick(...CLAIMS) },
        })),
        ...spec,
      },
    }).pod;
  const nodes = times(2 + random.int(4), (index) =>
    node(`node-${index}`, { labels: pick({}, { zone: 'x' }, { zone: 'x' }, { zone: 'y' }, { zone: 'y' }) }),
  );
  const nodeName = () => pick(...nodes).metadata.name;
  const claims = CLAIMS.map((name) => ({
    metadata: metadataOf(name, 'default'),
    spec: {
      storageClassName: 'local',
      accessModes: [name === 'exclusive' ? 'ReadWriteOncePod' : 'ReadWriteOnce'],
      resources: { requests: { storage: name === 'large' ? '2Gi' : '1Gi' } },
    },
  })) as PersistentVolumeClaim[];
  const volumes = times(8, (index) => ({
    metadata: metadataOf(`volume-${index}`),
    spec: {
      storageClassName: 'local',
      accessModes: ['ReadWriteOnce', 'ReadWriteOncePod'],
      capacity: { storage: pick('1Gi', '2Gi', '3Gi') },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: HOSTNAME, operator: 'In', values: [nodeName()] }] },
          ],
        },
      },
      ...(random.int(10) === 0 && { claimRef: { namespace: 'default', name: pick(...CLAIMS) } }),
    },
    status: { phase: 'Available' },
  })) as PersistentVolume[];
  const storageClass = {
    metadata: metadataOf('local'),
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  } as StorageClass;
  const budget = {
    metadata: metadataOf('budget', 'default'),
    spec: { selector: { matchLabels: labels() } },
    status: { disruptionsAllowed: random.int(2) },
  } as PodDisruptionBudget;
  const pods = times(nodes.length * 3, (index) => randomPod(`pod-${index}`, { nodeName: nodeName() }));
  return { nodes, pods, claims, volumes, storageClass, budget, pick, labels, nodeName, randomPod };
}
