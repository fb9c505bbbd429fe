import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { serverSource } from './image-sources.ts';

/**
 * Docker writes a large image to disk before sending it, which can take longer than the timeout for other
 * responses.
 */
const SILENT_MS = 15_000;

test('an image is fetched even if its first byte is slow to arrive', async (t) => {
  const now = Date.now();
  const ca = await createAuthority('ca', now);
  const names = { commonName: 'images-1', dnsNames: ['localhost'], usages: ['server', 'client'] as const };
  const pair = await issueCertificate(ca, names, now);
  const server = createServer({ ...pair }, (_, response) => {
    void realClock.sleep(SILENT_MS).then(() => response.end('archive'));
  });
  await new Promise<void>((resolve) => server.listen(0, 'localhost', resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const endpoint = `https://localhost:${(server.address() as AddressInfo).port}`;
  const source = await serverSource({ endpoint, ca: ca.cert, ...pair });
  assert.equal((await (await source.archive('big:1')).toArray()).join(''), 'archive');
});
