import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createServer } from 'node:tls';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { loadKubeconfig } from './kubeconfig.ts';
import { grpcTransport } from './transport/grpc.ts';
import { restTransport } from './transport/rest.ts';

const REQUEST = { verb: 'get', path: '/', query: '', contentType: '', body: new Uint8Array() } as const;

for (const [scheme, open] of [
  ['https', restTransport],
  ['grpcs', grpcTransport],
] as const) {
  test(`a new ${scheme} connection trusts the current content of the CA file`, async (t) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-ca-'));
    const [old, ca] = [await createAuthority('old', Date.now()), await createAuthority('new', Date.now())];
    const pair = await issueCertificate(
      ca,
      { commonName: 's', usages: ['server'], ipAddresses: ['127.0.0.1'] },
      Date.now(),
    );
    let isTrusted = false;
    const server = createServer({ ...pair, ALPNProtocols: ['h2', 'http/1.1'] }, (socket) => {
      socket.on('error', () => socket.destroy());
      socket.once('data', () => {
        isTrusted = true;
        socket.destroy();
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());

    const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const kubeconfig = {
      'current-context': 'c',
      contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster: { server: url, 'certificate-authority': 'ca.crt' } }],
      users: [{ name: 'u', user: {} }],
    };
    await writeFile(join(folder.path, 'config'), JSON.stringify(kubeconfig));
    await writeFile(join(folder.path, 'ca.crt'), old.cert);
    const transport = open(url, await loadKubeconfig(join(folder.path, 'config'), { userAgent: 'test' }));
    t.after(() => transport.close());

    await assert.rejects(transport.call(REQUEST, 10_000));
    assert.equal(isTrusted, false);
    await writeFile(join(folder.path, 'ca.crt'), ca.cert);
    await eventually('the client sends a request', async () => {
      await assert.rejects(transport.call(REQUEST, 10_000));
      return isTrusted;
    });
  });
}
