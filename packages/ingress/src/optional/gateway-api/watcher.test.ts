import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CustomResourceDefinition, type ResourceType } from '@kubelab/api';
import { GATEWAY_CONTROLLER } from '@kubelab/api/gateway-rules';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { seededRandom, silentLogger as log } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { Addresses } from '../../addresses.ts';
import { Backends } from '../../backends.ts';
import { Certificates } from '../../certificates.ts';
import { Gateway, GatewayClass, GROUP } from './core/types.ts';
import { GatewayWatcher } from './watcher.ts';

for (const slowKind of ['ReferenceGrant', 'Secret', 'CustomResourceDefinition']) {
  test(`a Gateway's status is written even if the last informer to sync has an empty list: ${slowKind}`, async (t) => {
    const [clock, random, stop] = [new FakeClock(), seededRandom(1), new AbortController()];
    const client = new FakeKubeClient({ clock });
    const list = client.list.bind(client);
    t.mock.method(client, 'list', async (type: ResourceType, options: Parameters<typeof list>[1]) => {
      if (type.kind === slowKind) await clock.sleep(2000);
      return list(type, options);
    });
    const definition = await client.create(CustomResourceDefinition, {
      metadata: { name: `gatewayclasses.${GROUP}` },
      spec: {
        group: GROUP,
        names: { kind: 'GatewayClass', plural: 'gatewayclasses' },
        scope: 'Cluster',
        versions: [],
      },
    });
    const status = { conditions: [{ type: 'Established', status: 'True' }] };
    await client.patch(
      CustomResourceDefinition,
      definition.metadata,
      { status },
      { type: 'merge', subresource: 'status' },
    );
    await client.create(GatewayClass, {
      metadata: { name: 'ours' },
      spec: { controllerName: GATEWAY_CONTROLLER },
    });
    const { metadata } = await client.create(Gateway, {
      metadata: { name: 'shop', namespace: 'default' },
      spec: { gatewayClassName: 'ours', listeners: [{ name: 'http', port: 80, protocol: 'HTTP' }] },
    });
    const createInformers = () => createInformerFactory(client, { clock, random, log });
    const backends = new Backends(createInformers);
    const flags = {
      'publish-status-address': ['localhost'],
      'ingress-class': 'kubelab',
      'load-balancer': true,
    };
    const place = { clusterDomain: 'cluster.local', nodeIps: [] };
    const certificates = new Certificates(log);
    const deps = {
      flags,
      client,
      createInformers,
      backends,
      certificates,
      place,
      clock,
      random,
      log,
      signal: stop.signal,
    };
    new GatewayWatcher({ ...deps, addresses: new Addresses(deps) }, () => undefined).start();
    await clock.advance(10_000);
    stop.abort();
    backends.stop();
    const { status: written } = await client.get(Gateway, metadata);
    assert.equal(written?.conditions?.find(({ type }) => type === 'Programmed')?.status, 'True');
  });
}
