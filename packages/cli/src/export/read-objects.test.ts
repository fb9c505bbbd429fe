import assert from 'node:assert/strict';
import { test } from 'node:test';
import { filesOf } from './export-layout.ts';
import { readUsersObjects } from './read-objects.ts';

/**
 * Calls `readUsersObjects` against a fake server that serves the given lists. Keys are
 * `group/version/resource/Kind`, with preferred versions first.
 */
function readFrom(lists: Record<string, object[] | Error>) {
  const served = Object.entries(lists).map(([key, items]) => {
    const [group = '', version, name, kind] = key.split('/');
    return { group, groupVersion: `${group}/${version}`, name, kind, items, verbs: ['list', 'create'] };
  });
  const groups = [...Map.groupBy(served, ({ group }) => group)].map(([name, versions]) => ({
    name,
    versions,
  }));
  return readUsersObjects({
    async raw<R>(_verb: string, path: string): Promise<R> {
      const list = served.find(({ groupVersion, name }) => path.startsWith(`/apis/${groupVersion}/${name}?`));
      if (list?.items instanceof Error) throw list.items;
      const resources = served.filter(({ groupVersion }) => path === `/apis/${groupVersion}`);
      return { groups, resources, metadata: {}, items: list?.items } as R;
    },
  });
}

const named = (name: string, more: object = {}) => ({ metadata: { name, namespace: 'default', ...more } });
const names = (found: readonly { object: { apiVersion: string; metadata: { name: string } } }[]) =>
  found.map(({ object }) => `${object.apiVersion} ${object.metadata.name}`);

test('each resource is exported once, in another API version if the preferred version cannot be read', async () => {
  const { found, failures } = await readFrom({
    'a.io/v1/news/New': [named('new')],
    'a.io/v1/hooks/Hook': new Error('conversion webhook failed'),
    'a.io/v1alpha1/news/New': [named('new')],
    'a.io/v1alpha1/hooks/Hook': [named('hook')],
    'a.io/v1alpha1/olds/Old': [named('old')],
  });
  assert.deepEqual(names(found), ['a.io/v1 new', 'a.io/v1alpha1 hook', 'a.io/v1alpha1 old']);
  assert.deepEqual(failures, []);
});

test('resources that cannot be read are reported, including a CRD without a served version', async () => {
  const status = { conditions: [{ type: 'Established', status: 'True' }] };
  const { failures } = await readFrom({
    'a.io/v1/hooks/Hook': new Error('conversion webhook failed'),
    'apiextensions.k8s.io/v1/customresourcedefinitions/CustomResourceDefinition': [
      { metadata: { name: 'hooks.a.io' }, status },
      { metadata: { name: 'olds.a.io' }, status },
    ],
  });
  assert.deepEqual(failures, [
    'hooks of a.io/v1: conversion webhook failed',
    'olds.a.io: no version is served, so its objects cannot be read',
  ]);
});

test('a custom kind is not mistaken for the built-in kind of the same name', async () => {
  const { found, skipped } = await readFrom({
    'a.io/v1/serviceaccounts/ServiceAccount': [named('default')],
    'a.io/v1/services/Service': [named('kubernetes'), named('leaving', { deletionTimestamp: 'now' })],
    'a.io/v1/storageclasses/StorageClass': [named('fast')],
  });
  assert.deepEqual(names(found), ['a.io/v1 default', 'a.io/v1 kubernetes', 'a.io/v1 fast']);
  assert.deepEqual(names(skipped), ['a.io/v1 leaving']);
});

test('no two objects share a file, even on a file system that ignores case', async () => {
  const { found } = await readFrom({
    'a.k8s.io/v1/roles/Role': [named('admin'), named('Admin')],
    'b.k8s.io/v1/roles/Role': [named('admin')],
  });
  assert.deepEqual(
    [...filesOf(found).keys()],
    ['admin', 'Admin~2', 'admin~3'].map((name) => `3-namespaces/default/roles/${name}.yaml`),
  );
});
