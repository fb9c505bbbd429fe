import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';

test('the node\'s DNS server starts and logs as "dns" even if kube-proxy and the ingress controller fail to start', async (t) => {
  const services = [{ metadata: { name: 'web', namespace: 'default' }, spec: { clusterIP: '10.96.0.71' } }];
  const kubeconfig = await serveObjects(t, { services });
  const dns = [
    `kubeconfig=${kubeconfig}`,
    'node-ip=127.0.0.1',
    'port=0',
    'secure-port=0',
    'upstream=127.0.0.1:1',
  ];
  // Only the DNS helper is given a kubeconfig. The other helpers therefore fail before they change anything
  // on the machine.
  const words = [join(import.meta.dirname, 'main.ts'), ...dns.map((word) => `--dns-arg=${word}`)];
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'ignore', 'pipe'] });
  try {
    const failed: string[] = [];
    let port = 0;
    for await (const line of createInterface({ input: child.stderr })) {
      if (!line.startsWith('{')) continue;
      const said = JSON.parse(line) as { component: string; msg: string; port: number };
      if (said.msg === 'start failed') failed.push(said.component);
      if (said.msg === 'answering' && said.component === 'dns') port = said.port;
      if (port !== 0 && failed.length >= 4) break;
    }
    assert.deepEqual(failed.slice(0, 4).toSorted(), ['ingress', 'ingress', 'kube-proxy', 'kube-proxy']);
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.1:${port}`]);
    assert.deepEqual(await resolver.resolve4('web.default.svc.cluster.local'), ['10.96.0.71']);
    child.kill('SIGTERM');
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  } finally {
    child.kill('SIGKILL');
  }
});
