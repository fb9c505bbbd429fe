import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { APIService } from '@kubelab/api';
import { remoteResources } from './remote-resources.ts';

test('a server without a resource list is asked for its aggregated discovery document', async () => {
  const apiService = { spec: { group: 'example.com', version: 'v1' } } as APIService;
  const answering = (name: string) => async () => ({
    code: 200,
    etag: undefined,
    json: {
      items: [{ metadata: { name }, versions: [{ version: 'v1', resources: [{ resource: 'flowers' }] }] }],
    },
  });
  assert.deepEqual(await remoteResources(apiService, undefined, answering('example.com')), [
    { resource: 'flowers', responseKind: { group: '', version: '', kind: '' } },
  ]);
  assert.equal(await remoteResources(apiService, undefined, answering('other.com')), undefined);
});
