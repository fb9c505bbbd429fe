/** The objects that the simulated user creates. The seed chooses their sizes, policies and pod failures. */
import {
  CronJob,
  DaemonSet,
  Deployment,
  Job,
  type KubeObject,
  type NewObject,
  PersistentVolume,
  PodDisruptionBudget,
  ResourceQuota,
  type ResourceType,
  Service,
  StatefulSet,
} from '@kubelab/api';
import { NODE_CPUS } from './world/cluster.ts';
import type { World } from './world/world.ts';

export interface Manifest {
  readonly type: ResourceType;
  readonly object: NewObject<KubeObject>;
}

export const NAMESPACE = 'app';
export const HOLLOW = 'hollow.kubelab.dev/';
const STORAGE = { storage: '1Gi' };
/** A container with these resources leaves no room on its node for another such container. */
export const WHOLE_NODE = { resources: { requests: { cpu: String(NODE_CPUS) } } };
export const URGENT = 'urgent';

function manifest<T extends KubeObject & { spec?: unknown }>(
  type: ResourceType<T>,
  name: string,
  spec: T['spec'],
): Manifest {
  const object = { metadata: { name, namespace: type.namespaced ? NAMESPACE : undefined }, spec };
  return { type, object };
}

export function template(app: string, behaviour: Record<string, string> = {}, container = {}) {
  const annotations = Object.fromEntries(
    Object.entries(behaviour).map(([name, value]) => [HOLLOW + name, value]),
  );
  const containers = [{ name: 'main', image: 'example.test/app:1', ...container }];
  return {
    metadata: { labels: { app }, annotations },
    spec: { containers, automountServiceAccountToken: false },
  };
}

/** Returns a selector and a template for pods that become Ready in the end. */
function servers(world: World, app: string, container = {}) {
  const behaviour = world.pick<Record<string, string>>([
    {},
    {},
    { 'start-seconds': '3' },
    { 'pull-seconds': '2' },
    { 'unready-after-seconds': '3', 'unready-seconds': '3' },
  ]);
  const readinessProbe = { tcpSocket: { port: 80 }, periodSeconds: 2, failureThreshold: 1 };
  return {
    selector: { matchLabels: { app } },
    template: template(app, behaviour, { readinessProbe, ...container }),
    minReadySeconds: world.pick([0, 0, 2]),
  };
}

function jobSpec(world: World, app: string, completions: number) {
  const failure = world.pick<Record<string, string>>([
    {},
    {},
    {},
    { 'exit-code': '1' },
    { 'oom-after-seconds': '0' },
  ]);
  const { metadata, spec } = template(app, { 'run-seconds': world.pick(['0', '2', '5']), ...failure });
  return {
    completions,
    parallelism: world.pick([1, 2]),
    backoffLimit: 1,
    completionMode: world.pick(['NonIndexed', 'NonIndexed', 'Indexed']),
    podReplacementPolicy: world.pick(['Failed', 'TerminatingOrFailed']),
    template: { metadata, spec: { ...spec, restartPolicy: world.pick(['Never', 'Never', 'OnFailure']) } },
  };
}

export function service(world: World, name: string, app: string): Manifest {
  const type = world.pick(['ClusterIP', 'NodePort', 'NodePort']);
  return manifest(Service, name, { type, selector: { app }, ports: [{ port: 80 }] });
}

/** The Deployment whose recovery from a dead node is timed. */
export function canary(replicas: number): NewObject<Deployment> {
  const spec = { replicas, selector: { matchLabels: { app: 'canary' } }, template: template('canary') };
  return { metadata: { name: 'canary', namespace: 'default' }, spec };
}

/** Returns a claim template, and the volumes for a class that has no provisioner. */
export function storage(storageClassName: string) {
  const common = { storageClassName, accessModes: ['ReadWriteOnce'] };
  const volumes = (storageClassName.startsWith('manual') ? ['a', 'b', 'c', 'd'] : []).map((id) =>
    manifest(PersistentVolume, `${storageClassName}-${id}`, {
      ...common,
      capacity: STORAGE,
      csi: { driver: 'shared.storage.kubelab.dev', volumeHandle: `pvc-${id}` },
    }),
  );
  const claim = { metadata: { name: 'data' }, spec: { ...common, resources: { requests: STORAGE } } };
  return { volumes, claim };
}

export const WORKLOADS: Readonly<Record<string, (world: World) => Manifest[]>> = {
  Deployment(world) {
    const strategy = world.pick([
      {},
      { type: 'Recreate' },
      { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
    ]);
    return [
      manifest(Deployment, 'web', {
        // The default strategy needs room for one more pod.
        ...servers(world, 'web', Object.keys(strategy).length > 0 ? WHOLE_NODE : {}),
        replicas: world.pick([2, 3]),
        revisionHistoryLimit: world.pick([0, 2]),
        strategy,
      }),
      service(world, 'web', 'web'),
      manifest(PodDisruptionBudget, 'web', { minAvailable: 1, selector: { matchLabels: { app: 'web' } } }),
    ];
  },
  StatefulSet(world) {
    // The first two classes are provisioned. The others bind to existing volumes: at once, or in the
    // scheduler.
    const storageClassName = world.pick(['standard', 'shared', 'manual', 'manual-late']);
    const policy = () => world.pick(['Retain', 'Delete']);
    const { volumes, claim } = storage(storageClassName);
    const set = manifest(StatefulSet, 'db', {
      ...servers(world, 'db', { volumeMounts: [{ name: 'data', mountPath: '/data' }] }),
      replicas: 2,
      podManagementPolicy: world.pick(['OrderedReady', 'Parallel']),
      updateStrategy: world.pick([{}, { rollingUpdate: { maxUnavailable: 2 } }, { type: 'Recreate' }]),
      persistentVolumeClaimRetentionPolicy: { whenDeleted: policy(), whenScaled: policy() },
      volumeClaimTemplates: [claim as never],
    });
    return [...volumes, set];
  },
  DaemonSet: (world) => [
    manifest(DaemonSet, 'agent', {
      ...servers(world, 'agent'),
      updateStrategy: {
        rollingUpdate: world.pick([{ maxUnavailable: 1 }, { maxSurge: 1, maxUnavailable: 0 }]),
      },
    }),
  ],
  Job: (world) => [
    manifest(Job, 'task', {
      ...jobSpec(world, 'task', world.pick([2, 4])),
      ttlSecondsAfterFinished: world.pick([2, 3600]),
    }),
  ],
  CronJob: (world) => [
    manifest(CronJob, 'report', {
      schedule: '* * * * *',
      timeZone: 'UTC',
      concurrencyPolicy: world.pick(['Allow', 'Forbid', 'Replace']),
      successfulJobsHistoryLimit: world.pick([0, 1]),
      jobTemplate: { spec: jobSpec(world, 'report', 1) },
    }),
  ],
};

export function quota(world: World): Manifest {
  return manifest(ResourceQuota, 'limits', { hard: { pods: world.pick(['3', '6', '50']), services: '20' } });
}
