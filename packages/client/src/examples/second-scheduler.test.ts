import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node, Pod } from '@kubelab/api';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { FakeClock } from '@kubelab/component-base/testing';
import { createController, createInformerFactory } from '../index.ts';
import { FakeKubeClient, startInformers } from '../testing/index.ts';
import { secondScheduler } from './second-scheduler.ts';

test("the example spreads its own pods over the ready nodes, and ignores other schedulers' pods", async (t) => {
  const clock = new FakeClock();
  const client = new FakeKubeClient({ clock });
  const deps = { clock, random: seededRandom(1), log: silentLogger };
  const informers = createInformerFactory(client, deps);
  const events = { event: () => undefined };
  const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
  client.seed(Node, { metadata: { name: 'a' }, spec: {}, status: ready('True') });
  client.seed(Node, { metadata: { name: 'b' }, spec: {}, status: ready('True') });
  client.seed(Node, { metadata: { name: 'broken' }, spec: {}, status: ready('False') });
  for (const [name, schedulerName] of Object.entries({ x: 'mine', y: 'mine', other: 'default-scheduler' })) {
    client.seed(Pod, { metadata: { name, namespace: 'default' }, spec: { schedulerName, containers: [] } });
  }
  const controller = createController(secondScheduler({ client, informers, events, ...deps }), deps);
  const stop = await startInformers(informers);
  t.after(() => stop.abort());
  void controller.run(stop.signal);
  for (let turn = 0; turn < 20; turn++) await clock.advance(0);
  const places = client.objects(Pod).map(({ metadata, spec }) => `${metadata.name}>${spec.nodeName ?? ''}`);
  assert.deepEqual(places.toSorted(), ['other>', 'x>a', 'y>b']);
});
