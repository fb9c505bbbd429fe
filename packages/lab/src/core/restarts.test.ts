import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testPlan } from '../testing/plans.ts';
import type { LabPlan } from './plan.ts';
import { desiredState, planRestarts } from './restarts.ts';

const LAB = testPlan({ nodes: 2, apiservers: 2 });

const startedWith = (plan: LabPlan) =>
  new Map(plan.members.map((member) => [member.name, desiredState(plan, member)]));
const restarts = (plan: LabPlan, actual = startedWith(LAB)) =>
  planRestarts(plan, actual).map(({ member, changes }) => `${member.name} ${changes.join()}`);

test('RESTART-1 a setting restarts only the members that it affects', () => {
  assert.deepEqual(restarts(LAB), []);
  assert.deepEqual(restarts({ ...LAB, proxyMode: 'iptables' }), [
    'node-1 --proxy-mode',
    'node-2 --proxy-mode',
  ]);
  assert.deepEqual(restarts({ ...LAB, certSans: ['a.example'] }), [
    'apiserver-1 API address',
    'apiserver-2 API address',
    'lb-1 API address',
  ]);
  assert.deepEqual(restarts({ ...LAB, addons: { metrics: true } }), []);
});

test('RESTART-1 more nodes and API servers restart nothing, unless the lab gets other timings', () => {
  assert.deepEqual(restarts(testPlan({ nodes: 5, apiservers: 3 })), []);

  const hollow = (nodes: number) => testPlan({ driver: 'hollow', timings: 'lab', nodes });
  assert.match(restarts(hollow(101), startedWith(hollow(2))).join('\n'), /^node-2 timings/m);
});

test('after an interrupted change, only the remaining members restart, also if the change is taken back', () => {
  const plan: LabPlan = { ...LAB, extraArgs: { apiserver: { 'event-ttl': '9m' } } };
  const actual = new Map([
    ...startedWith(LAB),
    ...[...startedWith(plan)].filter(([name]) => name === 'apiserver-1'),
  ]);

  assert.deepEqual(restarts(plan, actual), ['apiserver-2 --event-ttl']);
  assert.deepEqual(restarts(LAB, actual), ['apiserver-1 --event-ttl']);
});

test('a feature gate, the history and the registries restart the members that use them', () => {
  const restarted = (changes: Partial<LabPlan>) => restarts({ ...LAB, ...changes }).join();
  assert.match(restarted({ featureGates: ['HPAScaleToZero=true'] }), /apiserver-1 --feature-gates.*node-2/);
  assert.match(
    restarted({ historyMs: 60_000 }),
    /^apiserver-1 --etcd-compaction-interval,apiserver-2 [^,]*$/,
  );
  assert.match(restarted({ registries: { mirrors: ['https://mirror.example'] } }), /node-1 registries/);
});

test("a member's record does not contain the password of a proxy", () => {
  for (const login of ['http://ada:secret', 'ada:secret', 'http://ada:a/secret@"secret']) {
    const plan = { ...LAB, registries: { httpsProxy: `${login}@proxy.example:3128` } };
    const text = JSON.stringify([...startedWith(plan)]);
    assert.match(text, /proxy\.example/);
    assert.doesNotMatch(text, /secret/);
  }
});
