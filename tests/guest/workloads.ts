import { ARCHIVES } from './home-disk.ts';

/**
 * The objects that the guest's labs run. There are few of them, because each container takes many seconds to
 * start.
 */

export const WEB_LIMITS = { cpu: '500m', memory: '64Mi' } as const;
export const WEB_HOST = 'web.localhost';

const onFirstNode = { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } };
const onNode = (name: string) => ({
  matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }],
});
const container = (more: object) => ({ name: 'main', image: ARCHIVES.web.name, ...more });

function deployment(name: string, replicas: number, spec: object): object {
  const labels = { app: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}

function runOnce(name: string, more: object): object {
  const spec = { restartPolicy: 'Never', containers: [container(more)] };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: name } }, spec };
}

/**
 * A single-replica web server behind a Service and an Ingress. Its pod prefers `node-2`, and is evicted from
 * a dead node without the usual five-minute delay.
 */
export const WEB = [
  deployment('web', 1, {
    containers: [container({ resources: { limits: WEB_LIMITS } })],
    tolerations: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute', tolerationSeconds: 0 }],
    affinity: {
      nodeAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference: onNode('node-2') }],
      },
    },
  }),
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] },
  },
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: 'web' },
    spec: {
      rules: [
        {
          host: WEB_HOST,
          http: {
            paths: [
              { path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } },
            ],
          },
        },
      ],
    },
  },
];

/**
 * A pod on the first node that mounts a PersistentVolumeClaim at `/data`. The pod has no resource requests,
 * so it is the first to be evicted.
 */
export const KEEPER = [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'kept' },
    spec: {
      // As with kubeadm, a lab with systemd has no default class.
      storageClassName: 'standard',
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '10Mi' } },
    },
  },
  deployment('keeper', 1, {
    ...onFirstNode,
    containers: [container({ volumeMounts: [{ name: 'kept', mountPath: '/data' }] })],
    volumes: [{ name: 'kept', persistentVolumeClaim: { claimName: 'kept' } }],
  }),
];

/**
 * Returns a pod in which a child process allocates three times the memory limit after a delay. That would fit
 * into the guest's swap space if the pod could swap. If only the child is killed, the shell exits with
 * code 0.
 */
export function greedyPod(name: string, delaySeconds: number): object {
  return runOnce(name, {
    command: [
      'sh',
      '-c',
      `sleep ${delaySeconds}; dd if=/dev/zero of=/dev/null bs=96M count=1; sleep 20; exit 0`,
    ],
    resources: { limits: { memory: '32Mi' } },
  });
}

export const DISK_IMAGE = '/var/disk.img';
const DISK = { accessModes: ['ReadWriteOnce'], storageClassName: 'local' };

/** A pod that mounts a `local` volume, which is a disk image on the first node, at `/data`. */
export const DISK_USER = [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: 'disk' },
    spec: {
      ...DISK,
      capacity: { storage: '32Mi' },
      local: { path: DISK_IMAGE },
      nodeAffinity: { required: { nodeSelectorTerms: [onNode('node-1')] } },
    },
  },
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'disk' },
    spec: { ...DISK, resources: { requests: { storage: '32Mi' } } },
  },
  deployment('disk', 1, {
    terminationGracePeriodSeconds: 1,
    containers: [container({ volumeMounts: [{ name: 'disk', mountPath: '/data' }] })],
    volumes: [{ name: 'disk', persistentVolumeClaim: { claimName: 'disk' } }],
  }),
];

export const LATE = runOnce('late', { image: ARCHIVES.late.name });
