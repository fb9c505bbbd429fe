import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { containerRoutes } from './container-routes.ts';
import { imageRoutes } from './image-routes.ts';
import { fullName } from './names.ts';
import type { NodeEngine } from './node-engine.ts';
import { dockerServer } from './server.ts';

const image = (id: string, names: string[], Labels = {}) => ({
  id,
  names: names.map(fullName),
  sizeBytes: 1,
  config: { config: { Labels } },
});
const IMAGES = [
  image('of-running', ['running:1']),
  image('of-exited', ['exited:1']),
  image('unused', ['unused:1'], { temporary: '' }),
  image('two-names', ['two:1', 'two:2']),
  image('dangling', []),
];
const container = (id: string, state: string, isSandbox = false) => ({
  id,
  name: id,
  state,
  isSandbox,
  imageId: `of-${id}`,
  labels: {},
});
const CONTAINERS = [
  container('running', 'running'),
  container('exited', 'exited'),
  container('sandbox', 'exited', true),
];

/**
 * Sends a request to a node with these images and containers. Returns the status code, followed by everything
 * that was removed.
 */
async function send(t: TestContext, line: string): Promise<(string | number)[]> {
  const removed: string[] = [];
  const remove = async (id: string) => void removed.push(id);
  const engine = Object.assign({} as NodeEngine, {
    images: async () => IMAGES,
    containers: async () => CONTAINERS,
    findImage: async (wanted: string) =>
      IMAGES.find(({ id, names }) => id === wanted || names.includes(fullName(wanted))),
    find: async (wanted: string) => CONTAINERS.find(({ id }) => id === wanted),
    ctr: { untag: remove },
    runtime: {
      removeImage: remove,
      removeContainer: remove,
      removePodSandbox: remove,
      stopContainer: async () => undefined,
    },
  });
  const server = dockerServer(engine, [...containerRoutes, ...imageRoutes]).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const [method = '', path = ''] = line.split(' ');
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`, {
    method,
  });
  await response.arrayBuffer();
  return [response.status, ...removed];
}

const CASES: Readonly<Record<string, readonly (string | number)[]>> = {
  'DELETE /containers/running': [409],
  'DELETE /containers/running?force=1': [204, 'running'],
  'POST /containers/prune': [200, 'exited'],
  'POST /containers/prune?filters={"label":["other"]}': [200],
  'DELETE /images/unused:1': [200, 'unused'],
  'DELETE /images/two:2': [200, 'docker.io/library/two:2'],
  'DELETE /images/two-names': [409],
  'DELETE /images/exited:1': [409],
  'DELETE /images/exited:1?force=1': [200, 'of-exited'],
  'DELETE /images/running:1?force=1': [409],
  'POST /images/prune': [200, 'dangling'],
  'POST /images/prune?filters={"dangling":["false"]}': [200, 'unused', 'two-names', 'dangling'],
  'POST /images/prune?filters={"dangling":["false"],"label":["temporary"]}': [200, 'unused'],
  'POST /images/prune?filters={"until":["24h"]}': [400],
};

for (const [line, expected] of Object.entries(CASES))
  test(`${line} removes ${expected.slice(1).join(', ') || 'nothing'}`, async (t) =>
    assert.deepEqual(await send(t, line), expected));
