import assert from 'node:assert/strict';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import {
  APPS,
  CORE,
  DEFINITIONS,
  definitionOf,
  type SavedLab,
  TABS,
  templateOf,
  WAIT_MS,
} from './saved-lab.ts';

/** `pick` chooses one item from a list, deterministically. */
export type Damage = (lab: SavedLab, pick: <T>(things: readonly T[]) => T) => Promise<unknown>;

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const isGone = (lab: SavedLab, path: string) =>
  eventually(
    `${path} is gone`,
    () =>
      lab.ask('GET', path).then(
        () => false,
        () => true,
      ),
    WAIT_MS,
  );

/** Ways to damage the objects that `furnish` creates in a lab. */
export const OF_OBJECTS = {
  scaled: (lab, pick) => lab.ask('PATCH', `${APPS}/deployments/web`, { spec: { replicas: pick([0, 1, 9]) } }),
  'rolled out': (lab) =>
    lab.ask('PATCH', `${APPS}/deployments/web`, { spec: { template: { metadata: { labels: { v: '2' } } } } }),
  'Deployment deleted': (lab, pick) =>
    lab.ask(
      'DELETE',
      `${APPS}/deployments/web?propagationPolicy=${pick(['Background', 'Foreground', 'Orphan'])}`,
    ),
  'pod deleted': async (lab, pick) =>
    lab.ask('DELETE', `${CORE}/pods/${pick(await lab.list(`${CORE}/pods`)).metadata.name}`),
  'pod labelled': (lab) => lab.ask('PATCH', `${CORE}/pods/alone`, { metadata: { labels: { app: 'web' } } }),
  'pod failed': (lab) => lab.ask('PATCH', `${CORE}/pods/alone/status`, { status: { phase: 'Failed' } }),
  'pod placed': (lab) =>
    lab.ask('PATCH', '/api/v1/nodes/node-1', { metadata: { labels: { size: 'large' } } }),
  'node tainted': (lab) =>
    lab.ask('PATCH', '/api/v1/nodes/node-2', {
      spec: { unschedulable: true, taints: [{ key: 'a', effect: 'NoExecute' }] },
    }),
  'Node deleted': (lab, pick) => lab.ask('DELETE', `/api/v1/nodes/${pick(['node-1', 'node-2'])}`),
  'namespace deleted': (lab) => lab.ask('DELETE', '/api/v1/namespaces/shop'),
  async 'definition deleted'(lab) {
    await lab.ask('DELETE', `${DEFINITIONS}/tabs.stable.example.com`);
    await isGone(lab, TABS);
  },
  async 'owner deleted'(lab) {
    await lab.ask('DELETE', `${TABS}/nightly`);
    await isGone(lab, `${CORE}/configmaps/of-tab`);
  },
  'definition added': (lab) => lab.ask('POST', DEFINITIONS, definitionOf('Spare')),
  'Secret changed': (lab) => lab.ask('PATCH', `${CORE}/secrets/key`, { stringData: { a: 'other' } }),
  async 'ConfigMap replaced'(lab) {
    await lab.ask('DELETE', `${CORE}/configmaps/settings`);
    await lab.ask('POST', `${CORE}/configmaps`, {
      metadata: { name: 'settings' },
      data: { size: 'large' },
      immutable: true,
    });
  },
  async 'port taken'(lab) {
    const { spec } = await lab.ask<{ spec: object }>('GET', `${CORE}/services/web`);
    await lab.ask('DELETE', `${CORE}/services/web`);
    await lab.ask('POST', '/api/v1/namespaces/default/services', { metadata: { name: 'thief' }, spec });
  },
  async 'claim deleted'(lab) {
    await lab.ask('DELETE', `${APPS}/statefulsets/db`);
    await lab.ask('DELETE', `${CORE}/persistentvolumeclaims/data-db-0`);
  },
  async 'finalizers that nobody removes'(lab) {
    const metadata = { name: 'stuck', finalizers: ['example.com/never'] };
    await lab.ask('POST', '/api/v1/namespaces', { metadata });
    await lab.ask('POST', '/api/v1/namespaces/stuck/pods', { metadata, spec: templateOf('stuck').spec });
    await lab.ask('DELETE', '/api/v1/namespaces/stuck');
    await lab.ask('PATCH', `${CORE}/pods/alone`, { metadata: { finalizers: metadata.finalizers } });
    await lab.ask('DELETE', `${CORE}/pods/alone`);
  },
} satisfies Record<string, Damage>;

/** Ways to damage a lab that make the API unusable. */
export const OF_THE_API = {
  'a webhook refuses everything'(lab) {
    const rules = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*/*'] }];
    const clientConfig = { service: { namespace: 'shop', name: 'none' } };
    const webhooks = [
      { name: 'no.example.com', rules, clientConfig, sideEffects: 'None', admissionReviewVersions: ['v1'] },
    ];
    return lab.ask('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'no' },
      webhooks,
    });
  },
  // Deleting the ClusterRoleBindings may fail partway, because the administrator loses access once its own
  // binding is deleted.
  'RBAC wiped': (lab) =>
    lab
      .ask('DELETE', `${RBAC}/clusterroles`)
      .then(() => lab.ask('DELETE', `${RBAC}/clusterrolebindings`).catch(String)),
  'store full': (lab) =>
    assert.rejects(async () => {
      const data = { filling: 'x'.repeat(1_000_000) };
      for (let count = 0; count < 20; count++)
        await lab.ask('POST', '/api/v1/namespaces/default/configmaps', {
          metadata: { generateName: 'large-' },
          data,
        });
    }, /space exceeded/),
} satisfies Record<string, Damage>;

const MEMBERS = ['etcd-2', 'apiserver-1', 'lb-1', 'node-1', 'node-2', 'controller-manager-1', 'scheduler-1'];

export const OF_MEMBERS = {
  'member killed': (lab, pick) => lab.ok(['kill', pick(MEMBERS)]),
  'member paused': (lab, pick) => lab.ok(['pause', pick(MEMBERS)]),
  'member cut off': (lab, pick) => lab.ok(['cut', pick(MEMBERS)]),
  'no quorum': (lab, pick) => lab.ok([pick(['kill', 'pause', 'cut']), 'etcd-1', 'etcd-3']),
  async "the store's files destroyed"(lab) {
    await lab.ok(['kill', 'etcd-1..3']);
    await rm(join(lab.folder, 'data/etcd-1'), { recursive: true });
    for (const member of ['etcd-2', 'etcd-3']) {
      const entries = await readdir(join(lab.folder, 'data', member), {
        recursive: true,
        withFileTypes: true,
      });
      for (const entry of entries)
        if (entry.isFile()) await writeFile(join(entry.parentPath, entry.name), 'lost');
    }
  },
} satisfies Record<string, Damage>;
