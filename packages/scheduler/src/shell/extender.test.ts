import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { Node, Pod } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { eventually, FakeClock } from '@kubelab/component-base/testing';
import type { ExtenderConfig } from '../configuration.ts';
import type { NodeInfo } from '../core/node-info.ts';
import { buildProfile } from '../profile.ts';
import { Scheduler } from '../scheduler.ts';
import { newNode, newPod } from '../testing/fixtures.ts';
import { Extender } from './extender.ts';

interface Args {
  readonly Pod: { readonly metadata: { readonly name: string } };
  readonly NodeNames: readonly string[];
}

/** A typical extender, which rejects node `a` and prefers `c`. */
async function startExtender() {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('end', () => {
        const { Pod: pod, NodeNames } = JSON.parse(Buffer.concat(chunks).toString()) as Args;
        asked.push(`${request.url} ${pod.metadata.name}`);
        const answer = request.url?.endsWith('/filter')
          ? { nodenames: NodeNames.filter((name) => name !== 'a'), failedNodes: { a: 'not a' } }
          : NodeNames.map((Host) => ({ Host, Score: Host === 'c' ? 10 : 0 }));
        response.end(JSON.stringify(answer));
      });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  return { asked, urlPrefix: `http://127.0.0.1:${port}/x`, close: () => server.close() };
}

async function startScheduler(config: ExtenderConfig) {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(7), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const extenders = [new Extender(config, silentLogger)];
  const events = { event: () => undefined };
  const scheduler = new Scheduler(
    { client, informers, events, ...deps },
    { profiles: [buildProfile()], extenders },
  );
  const stop = await startInformers(informers);
  client.seed(Node, newNode('a'), newNode('b'), newNode('c'));
  for (let turn = 0; turn < 5; turn++) await clock.advance(0);
  void scheduler.run(stop.signal);
  const nodeOf = (name: string) =>
    eventually(`${name} has a node`, async () => {
      await clock.advance(0);
      return client.find(Pod, `default/${name}`)?.spec.nodeName;
    });
  return { client, nodeOf, stop };
}

test('an extender filters nodes and adds its scores', async (t) => {
  const extender = await startExtender();
  t.after(extender.close);
  const { client, nodeOf, stop } = await startScheduler({
    urlPrefix: extender.urlPrefix,
    filterVerb: 'filter',
    prioritizeVerb: 'prioritize',
    weight: 100,
    nodeCacheCapable: true,
  });
  t.after(() => stop.abort());
  client.seed(Pod, newPod('p'));
  assert.equal(await nodeOf('p'), 'c');
  assert.deepEqual(extender.asked, ['/x/filter p', '/x/prioritize p']);
});

test('if an ignorable extender is unreachable, pods are still scheduled, even those that request its resource', async (t) => {
  const { client, nodeOf, stop } = await startScheduler({
    urlPrefix: 'http://127.0.0.1:1/nobody',
    filterVerb: 'filter',
    managedResources: [{ name: 'example.com/gpu' }],
    ignorable: true,
  });
  t.after(() => stop.abort());
  client.seed(Pod, newPod('p'));
  assert.ok(await nodeOf('p'));
  client.seed(Node, newNode('gpu', { extra: { 'example.com/gpu': '1' } }));
  client.seed(Pod, newPod('q', { requests: { 'example.com/gpu': '1' } }));
  assert.equal(await nodeOf('q'), 'gpu');
});

test('an empty verb is not called', async (t) => {
  const extender = await startExtender();
  t.after(extender.close);
  const verbs = { filterVerb: '', prioritizeVerb: '', bindVerb: '' };
  const { client, nodeOf, stop } = await startScheduler({ urlPrefix: extender.urlPrefix, ...verbs });
  t.after(() => stop.abort());
  client.seed(Pod, newPod('p'));
  assert.ok(await nodeOf('p'));
  assert.deepEqual(extender.asked, []);
});

const POD = newPod('p') as Pod;

test("an ignorable extender's errors skip its filter and its binding, and those of another fail", async () => {
  const failing = (ignorable: boolean) =>
    new Extender({ urlPrefix: 'x', filterVerb: 'f', bindVerb: 'b', ignorable }, silentLogger, async () => ({
      Error: 'no',
    }));
  const bound: string[] = [];
  const next = { name: 'next', bind: async (_: unknown, node: string) => void bound.push(node) };
  const nodes = [{ name: 'a' }] as NodeInfo[];

  assert.deepEqual((await failing(true).filter(POD, nodes)).nodes, nodes);
  await failing(true).before(next).bind(POD, 'a');
  await assert.rejects(failing(false).filter(POD, nodes), /no$/);
  await assert.rejects(failing(false).before(next).bind(POD, 'b'), /no$/);
  assert.deepEqual(bound, ['a']);
});

test('an extender that caches nodes may reply with Nodes, and has five seconds by default', async () => {
  const nodes = [{ name: 'a' }, { name: 'b' }] as NodeInfo[];
  for (const timeout of [{}, { httpTimeout: '0s' }]) {
    const config = { urlPrefix: 'x', filterVerb: 'f', nodeCacheCapable: true, ...timeout };
    const extender = new Extender(config, silentLogger, async (_url, _body, timeoutMs) => {
      assert.equal(timeoutMs, 5000);
      return { NodeNames: null, Nodes: { items: [newNode('b')] } };
    });
    assert.deepEqual((await extender.filter(POD, nodes)).nodes, [{ name: 'b' }]);
  }
});
