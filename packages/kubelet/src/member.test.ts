import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { createSecureServer } from 'node:http2';
import { get } from 'node:https';
import { type AddressInfo, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Pod } from '@kubelab/api';
import { silentLogger, startMember } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { kubeconfigText } from '@kubelab/pki/kubeconfig';
import { kubelet } from './member.ts';

const FORBIDDEN = { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: 'Forbidden', code: 403 };

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

test('two hollow kubelets in one process have their own pods and ports, and stop independently', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-members-'));
  t.after(() => rm(folder, { recursive: true, force: true }));
  const now = Date.now();
  const ca = await createAuthority('ca', now);
  const pair = await issueCertificate(
    ca,
    {
      commonName: 'admin',
      organizations: ['system:masters'],
      ipAddresses: ['127.0.0.1'],
      usages: ['server', 'client'],
    },
    now,
  );
  // Static pods do not need an API server, so one that rejects every request with 403 is enough.
  const api = createSecureServer({ ...pair, allowHTTP1: true }, (_, response) => {
    response.writeHead(403, { 'content-type': 'application/json' }).end(JSON.stringify(FORBIDDEN));
  });
  const server = `https://127.0.0.1:${await listen(api)}`;
  t.after(() => api.close());
  const files = {
    kubeconfig: kubeconfigText({ cluster: 'lab', server, user: 'node', ca: ca.cert, client: pair }),
    'client-ca-file': ca.cert,
    'tls-cert-file': pair.cert,
    'tls-private-key-file': pair.key,
  };
  for (const [flag, text] of Object.entries(files)) await writeFile(join(folder, flag), text);

  const start = async (name: string, podCidr: string) => {
    const rootDir = join(folder, name);
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'web' },
      spec: { containers: [{ name: 'web', image: 'web' }] },
    };
    await mkdir(rootDir);
    await writeFile(join(rootDir, 'pod.json'), JSON.stringify(pod));
    const probe = createServer();
    const port = await listen(probe);
    await once(probe.close(), 'close');
    const argv = [
      ...Object.keys(files).map((flag) => `--${flag}=${join(folder, flag)}`),
      '--container-runtime-endpoint=hollow',
      '--manage-network=false',
      '--node-ip=127.0.0.1',
      '--address=127.0.0.1',
      `--port=${port}`,
      `--hostname-override=${name}`,
      `--pod-cidr=${podCidr}`,
      `--root-dir=${rootDir}`,
      `--pod-manifest-path=${join(rootDir, 'pod.json')}`,
    ];
    const member = await startMember(kubelet, argv, { log: silentLogger });
    t.after(() => member.stop());
    const running = async () => {
      const request = get({
        ...pair,
        ca: ca.cert,
        host: '127.0.0.1',
        port,
        path: '/runningpods',
        agent: false,
      });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      const { items } = (await json(response)) as { items: Pod[] };
      return items.filter(({ spec }) => spec.containers.length > 0).map(({ metadata }) => metadata.name);
    };
    return { member, running };
  };

  const [a, b] = [await start('a', '10.244.1.0/24'), await start('b', '10.244.2.0/24')];
  for (const { running } of [a, b])
    await eventually('its pod runs', async () => (await running()).length > 0);
  assert.deepEqual([await a.running(), await b.running()], [['web-a'], ['web-b']]);
  await a.member.stop();
  await assert.rejects(a.running(), { code: 'ECONNREFUSED' });
  assert.deepEqual(await b.running(), ['web-b']);
});
