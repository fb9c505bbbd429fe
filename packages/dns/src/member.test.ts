import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { test, type TestContext } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { freePort } from '@kubelab/component-base/testing';
import { dns } from './member.ts';

async function startWith(t: TestContext, clusterIP: string, Corefile?: string, securePort = 0) {
  const services = [{ metadata: { name: 'web', namespace: 'default' }, spec: { clusterIP } }];
  const configmaps =
    Corefile === undefined
      ? []
      : [{ metadata: { name: 'coredns', namespace: 'kube-system' }, data: { Corefile } }];
  const kubeconfig = await serveObjects(t, { services, configmaps });
  const resolver = new Resolver({ tries: 1 });
  const log: Logger = {
    ...silentLogger,
    info: (message, fields) =>
      message === 'answering' && resolver.setServers([`127.0.0.1:${Number(fields?.['port'])}`]),
  };
  const argv =
    `--node-ip=127.0.0.1 --port=0 --bind-address=127.0.0.1 --secure-port=${securePort} --upstream=127.0.0.1:1`.split(
      ' ',
    );
  const member = await startMember(dns, [`--kubeconfig=${kubeconfig}`, ...argv], { log });
  assert.match(resolver.getServers().join(), /^127\.0\.0\.1:\d+$/);
  return { member, ask: () => resolver.resolve4('web.default.svc.cluster.local') };
}

test('two DNS servers in one process each answer for their own cluster, and stop independently', async (t) => {
  const [one, two] = [await startWith(t, '10.96.0.71'), await startWith(t, '10.96.0.72')];
  assert.deepEqual([await one.ask(), await two.ask()], [['10.96.0.71'], ['10.96.0.72']]);
  await one.member.stop();
  await assert.rejects(one.ask(), { code: 'ECONNREFUSED' });
  assert.deepEqual(await two.ask(), ['10.96.0.72']);
  await two.member.stop();
});

test('a node that starts with an invalid Corefile serves the default one, unless that drops access rules', async (t) => {
  const [typo, acl] = [
    await startWith(t, '10.96.0.7', '. {\nkubernetez\n}'),
    await startWith(t, '10.96.0.7', '. {\nacl\n}'),
  ];
  assert.deepEqual(await typo.ask(), ['10.96.0.7']);
  await assert.rejects(acl.ask(), { code: 'EREFUSED' });
  await Promise.all([typo.member.stop(), acl.member.stop()]);
});

test('the metrics port serves TLS, and also plain /metrics if the Corefile has the prometheus plugin', async (t) => {
  for (const [Corefile, code] of [
    [undefined, 200],
    ['. {\nkubernetes cluster.local {\nttl 5\n}\n}', 404],
  ] as const) {
    const port = await freePort();
    const { member, ask } = await startWith(t, '10.96.0.7', Corefile, port);
    await ask();
    const plain = await fetch(`http://127.0.0.1:${port}/metrics`);
    assert.equal(plain.status, code);
    assert.equal(/^coredns_dns_requests_total\{.*type="A"\} 1$/m.test(await plain.text()), code === 200);
    assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 404);
    const secure = get({
      host: '127.0.0.1',
      port,
      path: '/metrics',
      rejectUnauthorized: false,
      agent: false,
    });
    const [response] = (await once(secure, 'response')) as [IncomingMessage];
    assert.equal(response.resume().statusCode, 401);
    await member.stop();
  }
});
