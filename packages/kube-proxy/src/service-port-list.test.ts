import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EndpointSlice, Service, SERVICE_NAME_LABEL } from '@kubelab/api';
import { servicePorts } from '@kubelab/api/service-ports';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { ServicePortList } from './service-port-list.ts';

const NAMES = ['web', 'web-1', 'web1', 'webs', 'db'];

test('the edited list equals a full computation after random changes, each of which computes at most two Services', async (t) => {
  const clock = new FakeClock();
  const random = seededRandom(1);
  const pick = <T>(from: readonly T[]) => from[random.int(from.length)] as T;
  const client = new FakeKubeClient({ clock });
  const informers = createInformerFactory(client, { clock, random, log: silentLogger });
  const list = new ServicePortList(informers);
  const stop = await startInformers(informers);
  t.after(() => stop.abort());
  for (let step = 0; step < 300; step++) {
    const metadata = { name: pick(NAMES), namespace: 'default' };
    const key = `default/${metadata.name}`;
    const labels = { [SERVICE_NAME_LABEL]: pick(NAMES) };
    const ports = [
      { name: 'a', port: 80 },
      { name: 'b', port: 81 },
    ].slice(random.int(2));
    const endpoints = [{ addresses: [`10.244.0.${step % 250}`] }];
    if (random.int(2) === 0) {
      if (client.find(Service, key)) client.removeNow(Service, key);
      else client.seed(Service, { metadata, spec: { clusterIP: `10.96.0.${step % 250}`, ports } });
    } else if (!client.find(EndpointSlice, key))
      client.seed(EndpointSlice, {
        metadata: { ...metadata, labels },
        addressType: 'IPv4',
        ports,
        endpoints,
      });
    else if (random.int(3) === 0) client.removeNow(EndpointSlice, key);
    else client.mutate(EndpointSlice, key, (slice) => (slice.metadata.labels = labels));
    await clock.advance(0);
    let computedCount = 0;
    const current = list.current((services, slices) => {
      computedCount += services.length;
      return servicePorts(services, slices, 'node-1');
    });
    assert.deepEqual(
      current,
      servicePorts(client.objects(Service), client.objects(EndpointSlice), 'node-1'),
      `step ${step}`,
    );
    assert.ok(computedCount <= 2);
  }
});
