/**
 * Runs the controller manager as kubeadm does, with service account credentials, and exercises the writes
 * that need permissions.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import {
  ControllerRevision,
  DaemonSet,
  Deployment,
  Endpoints,
  EndpointSlice,
  HorizontalPodAutoscaler,
  isStatus,
  Job,
  Namespace,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  ResourceQuota,
  Service,
  ServiceAccount,
  StatefulSet,
  type KubeObject,
  type ResourceType,
} from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { eventually } from '@kubelab/component-base/testing';
import { podSpec } from './harness.ts';

export interface Manager {
  /** The log lines that report a forbidden request. */
  refusals(): string[];
  stop(): Promise<void>;
}

export function startManager(kubeconfig: string, pki: string, flags: readonly string[] = []): Manager {
  const args = [
    ...['kubeconfig', 'authentication-kubeconfig', 'authorization-kubeconfig'].map(
      (flag) => `--${flag}=${kubeconfig}`,
    ),
    ...['client-ca-file', 'requestheader-client-ca-file', 'root-ca-file'].map(
      (flag) => `--${flag}=${pki}/ca.crt`,
    ),
    '--cluster-name=kubernetes',
    '--controllers=*,bootstrapsigner,tokencleaner',
    '--use-service-account-credentials=true',
    '--secure-port=0',
    '--leader-elect=false',
    '--orphaned-pod-quarantine=100ms',
    '--node-startup-grace-period=1s',
    '--node-monitor-grace-period=1s',
    ...flags,
  ];
  const child = spawn(process.execPath, [join(import.meta.dirname, '../main.ts'), ...args]);
  const ended = once(child, 'exit');
  let log = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => (log += chunk.toString()));
  return {
    refusals: () => log.split('\n').filter((line) => /forbidden: (User|user not permitted)/.test(line)),
    async stop() {
      child.kill();
      await ended;
    },
  };
}

const namespace = 'shop';
const ref = (name: string) => ({ name, namespace });
const podsOf = (app: string) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec: podSpec },
});
const claimSpec = {
  accessModes: ['ReadWriteOnce'],
  storageClassName: '',
  resources: { requests: { storage: '1Gi' } },
};
const until = (what: string, check: () => Promise<boolean>) => eventually(what, check, 60_000, 100);

export async function runWorkloads(client: KubeClient): Promise<void> {
  const all = async <T extends KubeObject>(type: ResourceType<T>, labelSelector?: string) =>
    (await client.list(type, { labelSelector, ...(type.namespaced && { namespace }) })).items;
  const isGone = (type: ResourceType, name: string) =>
    client.get(type, type.namespaced ? ref(name) : { name }).then(
      () => false,
      (error: unknown) => isStatus(error, 'NotFound'),
    );
  await client.create(Namespace, { metadata: { name: namespace }, spec: {} });
  await client.create(Node, { metadata: { name: 'silent' }, spec: {} });
  await until('the namespace has its account', async () => (await all(ServiceAccount)).length > 0);

  async function deployment(): Promise<void> {
    await client.create(Deployment, { metadata: ref('web'), spec: { ...podsOf('web'), replicas: 2 } });
    await until(
      'the Deployment counts its pods',
      async () => (await all(Deployment))[0]?.status?.replicas === 2,
    );
    const { metadata } = await client.get(Deployment, ref('web'));
    assert.deepEqual(
      [metadata.generation, metadata.annotations?.['deployment.kubernetes.io/revision']],
      [1, '1'],
    );
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
    await client.create(HorizontalPodAutoscaler, {
      metadata: ref('web'),
      spec: { scaleTargetRef, minReplicas: 3, maxReplicas: 4 },
    });
    await until('the autoscaler has scaled', async () => (await all(Pod, 'app=web')).length === 3);
  }

  async function statefulSet(): Promise<void> {
    const spec = {
      ...podsOf('db'),
      replicas: 2,
      serviceName: 'db',
      podManagementPolicy: 'Parallel',
      persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    };
    const hasStatus = async () => (await all(StatefulSet))[0]?.status?.updatedReplicas === 2;
    const uids = async () =>
      [...(await all(Pod, 'app=db')), ...(await all(ControllerRevision, 'app=db'))].map(
        ({ metadata }) => metadata.uid,
      );
    await client.create(StatefulSet, { metadata: ref('db'), spec });
    await until('the StatefulSet has its pods', hasStatus);
    const before = await uids();
    await client.delete(StatefulSet, ref('db'), { propagationPolicy: 'Orphan' });
    await until('the StatefulSet is gone', () => isGone(StatefulSet, 'db'));
    await client.create(StatefulSet, { metadata: ref('db'), spec });
    await until('the new StatefulSet has adopted the pods', hasStatus);
    assert.deepEqual(await uids(), before);
    await client.patch(StatefulSet, ref('db'), { spec: { replicas: 1 } });
    await until('the claim is deleted with its pod', () => isGone(PersistentVolumeClaim, 'data-db-1'));
  }

  async function budget(): Promise<void> {
    await client.create(DaemonSet, { metadata: ref('agent'), spec: podsOf('agent') });
    const { selector, template } = podsOf('sum');
    await client.create(Job, {
      metadata: ref('sum'),
      spec: { template: { ...template, spec: { ...podSpec, restartPolicy: 'Never' } } },
    });
    await client.create(PodDisruptionBudget, { metadata: ref('sum'), spec: { selector, maxUnavailable: 1 } });
    const why = async () => (await all(PodDisruptionBudget))[0]?.status?.conditions?.[0]?.message;
    await until(
      'the budget reports why it is blocked',
      async () => (await why()) === 'jobs.batch does not implement the scale subresource',
    );
  }

  async function volume(): Promise<void> {
    const spec = {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'own',
      capacity: { storage: '1Gi' },
      hostPath: { path: '/data' },
    };
    await client.create(PersistentVolume, { metadata: { name: 'own' }, spec });
    await client.create(PersistentVolumeClaim, {
      metadata: ref('own'),
      spec: { ...claimSpec, storageClassName: 'own' },
    });
    await until(
      'the claim is bound',
      async () => (await client.get(PersistentVolumeClaim, ref('own'))).status?.phase === 'Bound',
    );
    await client.delete(PersistentVolumeClaim, ref('own'));
    await client.delete(PersistentVolume, { name: 'own' });
    await until('the volume is gone', () => isGone(PersistentVolume, 'own'));
  }

  async function service(): Promise<void> {
    await client.create(Service, { metadata: ref('outside'), spec: { ports: [{ port: 80 }] } });
    await client.create(Endpoints, {
      metadata: ref('outside'),
      subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 80 }] }],
    });
    await until('the Endpoints are mirrored', async () => (await all(EndpointSlice)).length === 1);
    await client.delete(Service, ref('outside'));
    await until('the Endpoints are deleted with the Service', () => isGone(Endpoints, 'outside'));
  }

  async function nodes(): Promise<void> {
    await client.create(Pod, { metadata: ref('stray'), spec: { ...podSpec, nodeName: 'absent' } });
    await until('the pod without a node is gone', () => isGone(Pod, 'stray'));
    await until(
      'the silent node is unknown',
      async () => (await all(Node))[0]?.status?.conditions?.[0]?.status === 'Unknown',
    );
  }

  await Promise.all([deployment(), statefulSet(), budget(), volume(), service(), nodes()]);
  await client.create(ResourceQuota, {
    metadata: ref('all'),
    spec: { hard: { 'count/deployments.apps': '5' } },
  });
  await until(
    'the quota has counted',
    async () => (await all(ResourceQuota))[0]?.status?.used?.['count/deployments.apps'] === '1',
  );
  await client.delete(Namespace, { name: namespace });
  await until('the namespace is gone', () => isGone(Namespace, namespace));
}
