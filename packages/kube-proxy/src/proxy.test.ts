import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { EndpointSlice, errors, Service } from '@kubelab/api';
import type { TraceNote } from '@kubelab/api/trace';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { nftablesMode } from './modes.ts';
import { Proxy } from './proxy.ts';
import { RuleReports } from './rule-reports.ts';

async function setUp() {
  const clock = new FakeClock();
  const random = seededRandom(1);
  const client = new FakeKubeClient({ clock });
  const informers = createInformerFactory(client, { clock, random, log: silentLogger });
  const scripts: string[] = [];
  const failures: Error[] = [];
  const reports = { posted: [] as TraceNote[][], isRefused: false };
  const raw = <R>(_verb: string, _path: string, notes?: unknown) => {
    reports.posted.push(notes as TraceNote[]);
    return reports.isRefused ? Promise.reject(errors.noSuchPath()) : Promise.resolve({} as R);
  };
  const metrics = new Metrics();
  const proxy = new Proxy({
    metrics,
    informers,
    reports: new RuleReports({ raw }, clock, 'node-1'),
    mode: nftablesMode(
      { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16', bridgeBypass: false },
      (script) => {
        const failure = failures.shift();
        if (failure !== undefined) return Promise.reject(failure);
        scripts.push(script);
        return Promise.resolve();
      },
    ),
    nodeName: 'node-1',
    clock,
    log: silentLogger,
    forgetUdp: () => Promise.resolve(),
  });
  const stop = new AbortController();
  informers.start(stop.signal);
  await clock.advance(10);
  await informers.waitForSync();
  await proxy.start();
  return { clock, client, scripts, failures, reports, metrics, stop };
}

const service = {
  metadata: { name: 'web', namespace: 'default' },
  spec: { clusterIP: '10.96.0.7', type: 'ClusterIP', ports: [{ name: 'http', port: 80, protocol: 'TCP' }] },
};
const slice = (addresses: readonly string[]) => ({
  metadata: { name: 'web-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
  endpoints: addresses.map((address) => ({ addresses: [address], conditions: { ready: true } })),
});

suite('proxy', () => {
  test('the network programming latency lasts from the trigger time until a sync succeeds', async () => {
    const { clock, client, failures, metrics, stop } = await setUp();
    const value = (name: string) => metricValue(metrics, `kubeproxy_${name}`);
    await clock.advance(5000);
    const time = new Date(clock.now() - 2000).toISOString();
    const annotations = { 'endpoints.kubernetes.io/last-change-trigger-time': time };
    const changed = slice(['10.244.0.2']);
    failures.push(new Error('nft failed'));
    await client.create(Service, service);
    await client.create(EndpointSlice, { ...changed, metadata: { ...changed.metadata, annotations } });
    await clock.advance(50);
    assert.deepEqual(
      [await value('rules_in_place'), await value('network_programming_duration_seconds_count')],
      [0, 0],
    );
    await clock.advance(1000);
    assert.deepEqual(
      [await value('rules_in_place'), await value('network_programming_duration_seconds_sum')],
      [1, 3.01],
    );
    assert.equal(await value('sync_proxy_rules_duration_seconds_count'), 3);
    stop.abort();
  });

  test('simultaneous changes are batched into one transaction, and no-op changes are skipped', async () => {
    const { clock, client, scripts, stop } = await setUp();
    assert.equal(scripts.length, 1);
    await client.create(Service, service);
    await client.create(EndpointSlice, slice(['10.244.0.2', '10.244.0.3']));
    await clock.advance(50);
    assert.equal(scripts.length, 2);
    assert.match(scripts[1] ?? '', /10\.96\.0\.7 \. tcp \. 80 : goto service-/);
    await client.patch(
      Service,
      { namespace: 'default', name: 'web' },
      { metadata: { labels: { a: 'b' } } },
      { type: 'merge' },
    );
    await clock.advance(50);
    assert.equal(scripts.length, 2);
    stop.abort();
  });

  test('kube-proxy sends trace reports of which API writes changed its rules, and stops if a report is rejected', async () => {
    const { clock, client, reports, stop } = await setUp();
    const ref = { namespace: 'default', name: 'web' };
    const made = [
      await client.create(Service, service),
      await client.create(EndpointSlice, slice(['10.244.0.2'])),
    ];
    await clock.advance(50);
    await client.patch(Service, ref, { metadata: { labels: { a: 'b' } } }, { type: 'merge' });
    await clock.advance(1000);
    assert.deepEqual(
      reports.posted
        .flat()
        .map(({ node, service, causes, work }) => [
          node,
          service,
          causes.map(({ revision }) => `${revision}`),
          work?.[0]?.detail,
        ]),
      [['node-1', ref, made.map(({ metadata }) => metadata.resourceVersion), 'nftables, 1 endpoint']],
    );
    reports.isRefused = true;
    await client.delete(EndpointSlice, { ...ref, name: 'web-1' });
    await clock.advance(1000);
    await client.delete(Service, ref);
    await clock.advance(1000);
    assert.equal(reports.posted.length, 2);
    stop.abort();
  });

  test('PROXY-3 after a failed transaction the whole table is rewritten', async () => {
    const { clock, client, scripts, failures, stop } = await setUp();
    await client.create(Service, service);
    await clock.advance(50);
    failures.push(new Error('nft: busy'));
    await client.create(EndpointSlice, slice(['10.244.0.2']));
    await clock.advance(50);
    const before = scripts.length;
    await clock.advance(2000);
    assert.equal(scripts.length, before + 1);
    assert.match(scripts.at(-1) ?? '', /^table ip kube-proxy\ndelete table ip kube-proxy/);
    assert.match(scripts.at(-1) ?? '', /dnat ip to .*10\.244\.0\.2 \. 8080/);
    stop.abort();
  });

  test('an EndpointSlice that is labelled as headless gets no traffic', async () => {
    const { clock, client, scripts, stop } = await setUp();
    const headless = slice(['10.244.0.3']);
    const labels = { ...headless.metadata.labels, 'service.kubernetes.io/headless': '' };
    await client.create(Service, service);
    await client.create(EndpointSlice, slice(['10.244.0.2']));
    await client.create(EndpointSlice, {
      ...headless,
      metadata: { name: 'b', namespace: 'default', labels },
    });
    await clock.advance(50);
    assert.match(scripts.join(), /10\.244\.0\.2/);
    assert.doesNotMatch(scripts.join(), /10\.244\.0\.3/);
    stop.abort();
  });
});
