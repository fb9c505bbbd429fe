import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type NewObject, Service } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { type Logger, realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { watchSctp } from './sctp.ts';

test('missing kernel support for SCTP is logged once, when a Service needs it', async (t) => {
  const client = new FakeKubeClient({ clock: realClock });
  const informers = createInformerFactory(client, {
    clock: realClock,
    log: silentLogger,
    random: seededRandom(1),
  });
  const warnings: unknown[] = [];
  const log: Logger = {
    ...silentLogger,
    warn: (_message: string, fields?: object) => void warnings.push(fields),
  };
  watchSctp(informers, log, async () => 'no module');
  const stop = new AbortController();
  t.after(() => stop.abort());
  informers.start(stop.signal);
  await informers.waitForSync(stop.signal);
  const service = (name: string, protocol: string): NewObject<Service> => ({
    metadata: { name, namespace: 'default' },
    spec: { ports: [{ port: 1, protocol }] },
  });
  client.seed(Service, service('a', 'TCP'), service('b', 'SCTP'), service('c', 'SCTP'));
  await eventually('the warning', () => warnings.length > 0);
  await eventually('all Services', () => informers.of(Service).list().length === 3);
  assert.deepEqual(warnings, [{ why: 'no module', service: 'default/b' }]);
});
