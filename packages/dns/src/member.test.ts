import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { test, type TestContext } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { dns } from './member.ts';

async function startWith(t: TestContext, clusterIP: string) {
  const services = [{ metadata: { name: 'web', namespace: 'default' }, spec: { clusterIP } }];
  const kubeconfig = await serveObjects(t, { services });
  const resolver = new Resolver({ tries: 1 });
  const log: Logger = {
    ...silentLogger,
    info: (message, fields) =>
      message === 'answering' && resolver.setServers([`127.0.0.1:${Number(fields?.['port'])}`]),
  };
  const argv = `--node-ip=127.0.0.1 --port=0 --secure-port=0 --upstream=127.0.0.1:1`.split(' ');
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
