import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node, Pod, PodGroup } from '@kubelab/api';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient, startInformers } from '@kubelab/client/testing';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { buildProfile } from '../profile.ts';
import { Scheduler } from '../scheduler.ts';
import { newNode, newPod } from '../testing/fixtures.ts';

async function start() {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(3), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const events = { event: () => undefined };
  const options = { profiles: [buildProfile()], isGangScheduling: true };
  const scheduler = new Scheduler({ client, informers, events, ...deps }, options);
  const stop = await startInformers(informers);
  void scheduler.run(stop.signal);
  const settle = async () => {
    for (let turn = 0; turn < 40; turn++) await clock.advance(0);
    await clock.advance(11_000);
  };
  const placed = () => client.objects(Pod).filter(({ spec }) => spec.nodeName !== undefined).length;
  const member = (name: string) =>
    newPod(name, { cpu: '2', spec: { schedulingGroup: { podGroupName: 'train' } } });
  return { client, settle, placed, member, stop: () => stop.abort() };
}
const train = {
  metadata: { name: 'train', namespace: 'default' },
  spec: { schedulingPolicy: { gang: { minCount: 3 } } },
};

test('a gang waits until enough of its pods exist, and then all of them are placed', async (t) => {
  const { client, settle, placed, member, stop } = await start();
  t.after(stop);
  client.seed(Node, newNode('a', { cpu: '4' }));
  client.seed(Pod, member('x'), member('y'));
  await settle();
  client.seed(PodGroup, train);
  await settle();
  assert.equal(placed(), 0);
  client.seed(Pod, member('z'));
  await settle();
  assert.equal(placed(), 0, 'only two of three fit');
  client.seed(Node, newNode('b', { cpu: '4' }));
  await settle();
  assert.equal(placed(), 3);
  client.seed(Pod, member('more'));
  await settle();
  assert.equal(placed(), 4);
});

test('all pods of a PodGroup with a topology constraint, including later ones, are scheduled in the same rack', async (t) => {
  const { client, settle, placed, member, stop } = await start();
  t.after(stop);
  const inRack = (name: string, rack: string, cpu: string) => newNode(name, { cpu, labels: { rack } });
  client.seed(Node, inRack('a1', 'a', '4'), inRack('b1', 'b', '2'), inRack('b2', 'b', '2'));
  const schedulingConstraints = { topology: [{ key: 'rack' }] };
  client.seed(PodGroup, { ...train, spec: { ...train.spec, schedulingConstraints } });
  client.seed(Pod, member('x'), member('y'), member('z'));
  await settle();
  assert.equal(placed(), 0, 'each rack has room for two');
  client.seed(Node, inRack('b3', 'b', '2'));
  await settle();
  const nodes = client.objects(Pod).map(({ spec }) => spec.nodeName ?? '');
  assert.deepEqual(nodes.toSorted(), ['b1', 'b2', 'b3']);
  client.seed(Pod, member('more'));
  await settle();
  assert.equal(placed(), 3, 'the other rack is no place for it');
});
