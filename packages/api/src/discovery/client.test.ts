import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { discoverResources } from './client.ts';

const entry = (name: string) => ({ name, kind: name.toUpperCase(), namespaced: true, verbs: ['list'] });
const list = (...names: string[]) => ({ resources: names.map(entry) });
const version = (name: string) => ({ groupVersion: `a.io/${name}`, version: name });

function discoverFrom(documents: Record<string, unknown>) {
  const group = { name: 'a.io', preferredVersion: version('v1'), versions: ['v2', 'v1', 'v0'].map(version) };
  const all: Record<string, unknown> = {
    '/apis': { groups: [group] },
    '/api/v1': list('pods'),
    ...documents,
  };
  return discoverResources(async (path) => {
    if (all[path] instanceof Error) throw all[path];
    return all[path];
  });
}

const names = (found: readonly { apiVersion: string; resource: string }[]) =>
  found.map(({ apiVersion, resource }) => `${apiVersion} ${resource}`);

describe('discoverResources', () => {
  it('uses the preferred version for each resource, or else the first listed version that serves it', async () => {
    const { resources, allVersions, failures } = await discoverFrom({
      '/apis/a.io/v2': list('both', 'others'),
      '/apis/a.io/v1': list('both'),
      '/apis/a.io/v0': list('others', 'olds', 'olds/scale'),
    });
    assert.deepEqual(names(resources), ['v1 pods', 'a.io/v1 both', 'a.io/v2 others', 'a.io/v0 olds']);
    assert.deepEqual(names(allVersions.filter(({ resource }) => resource === 'both')), [
      'a.io/v1 both',
      'a.io/v2 both',
    ]);
    assert.deepEqual(resources.at(-1)?.subresources, ['scale']);
    assert.deepEqual(failures, []);
  });

  it('discovery reports the group versions that failed, and returns the resources of the others', async () => {
    const { resources, failures } = await discoverFrom({
      '/apis/a.io/v1': new Error('unavailable'),
      '/apis/a.io/v0': list('olds'),
    });
    assert.deepEqual(names(resources), ['v1 pods', 'a.io/v0 olds']);
    assert.deepEqual(failures, [
      { groupVersion: 'a.io/v1', message: 'unavailable' },
      { groupVersion: 'a.io/v2', message: 'the server did not return a list of resources' },
    ]);
  });

  it('discovery accepts a group version without resources, but fails if the API group list cannot be read', async () => {
    const empty = { resources: null };
    const { failures } = await discoverFrom({
      '/apis/a.io/v2': empty,
      '/apis/a.io/v1': empty,
      '/apis/a.io/v0': empty,
    });
    assert.deepEqual(failures, []);
    await assert.rejects(discoverFrom({ '/apis': undefined }), /list of API groups/);
  });
});
