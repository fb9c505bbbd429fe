import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import { EndpointSlice, type Pod } from '@kubelab/api';
import { realRandom } from '@kubelab/component-base';
import { Harness, pod } from '../testing/harness.ts';
import { dialEndpoint, serviceEndpoint } from './dial-service.ts';

test("a Service is dialled at a ready endpoint, directly if there is a route and otherwise through the pod's node", async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const server = createServer((socket) => socket.end('straight'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  await api.namespace('ns');
  await api.make('/api/v1/namespaces/ns/pods', pod('web-0'));
  const ports = [{ name: 'https', port: 443 }];
  await api.make('/api/v1/namespaces/ns/services', { metadata: { name: 'web' }, spec: { ports } });
  const { port } = server.address() as AddressInfo;
  await api.plant(EndpointSlice, {
    metadata: { name: 'web-1', namespace: 'ns', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    endpoints: [
      { addresses: ['127.0.0.2'], conditions: { ready: false } },
      { addresses: ['127.0.0.1'], conditions: { ready: true }, targetRef: { kind: 'Pod', name: 'web-0' } },
    ],
    ports: [{ name: 'https', port }],
  });
  await api.ask('GET /apis/discovery.k8s.io/v1/endpointslices');
  const deps = { lookup: api.server.lookup, random: realRandom };
  const endpoint = await serviceEndpoint({ namespace: 'ns', name: 'web', port: 443 }, deps);
  assert.deepEqual([endpoint.host, endpoint.port, endpoint.pod?.metadata.name], ['127.0.0.1', port, 'web-0']);

  const asked: string[] = [];
  const dialPod = ({ metadata }: { metadata: Pick<Pod['metadata'], 'name'> }, at: number) => {
    asked.push(`${metadata.name}:${at}`);
    return Promise.resolve(new PassThrough().end('through the node'));
  };
  const read = async (host: string) => {
    const stream = await dialEndpoint({ ...endpoint, host }, AbortSignal.timeout(5000), dialPod);
    return (await stream.toArray()).join('');
  };
  assert.equal(await read('127.0.0.1'), 'straight');
  assert.equal(await read('127.0.0.3'), 'through the node');
  assert.deepEqual(asked, [`web-0:${port}`]);
});

test('an established connection stays open after its connect timeout', async (t) => {
  const server = createServer((socket) => socket.pipe(socket));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const limit = new AbortController();
  const stream = await dialEndpoint({ host: '127.0.0.1', port }, limit.signal, undefined);
  limit.abort();
  stream.end('still here');
  assert.equal((await stream.toArray()).join(''), 'still here');
});
