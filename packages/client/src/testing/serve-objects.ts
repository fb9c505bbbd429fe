import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { http } from '@kubelab/component-base/http';

/**
 * Serves fixed lists of objects, keyed by resource name, until the test ends. Writes succeed but are
 * discarded. Returns the path of a kubeconfig in a temporary folder, which the test may use for other files.
 */
export async function serveObjects(
  t: TestContext,
  objects: Readonly<Record<string, readonly object[]>>,
): Promise<string> {
  const server = http.createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://api');
    const items = objects[pathname.split('/').at(-1) ?? ''] ?? [];
    response.writeHead(200, { 'content-type': 'application/json' });
    if (request.method !== 'GET') request.pipe(response);
    else if (searchParams.has('watch')) response.flushHeaders();
    else response.end(JSON.stringify({ metadata: { resourceVersion: '1' }, items }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-api-'));
  // Do not force connections to close, so that the test hangs if it leaks a client.
  t.after(() => Promise.all([once(server.close(), 'close'), rm(folder, { recursive: true })]));
  const cluster = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const kubeconfig = {
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test' } }],
    clusters: [{ name: 'test', cluster }],
  };
  await writeFile(join(folder, 'kubeconfig'), JSON.stringify(kubeconfig));
  return join(folder, 'kubeconfig');
}
