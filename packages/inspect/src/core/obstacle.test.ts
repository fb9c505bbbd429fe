import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { type LabMember, obstacle } from './obstacle.ts';

const member = (name: string, state = 'running', isCut = false): LabMember => ({
  name,
  kind: name.replace(/-\d+$/, ''),
  state,
  isCut,
});
const others = ['apiserver-1', 'controller-manager-1', 'scheduler-1', 'node-1'].map((name) => member(name));

suite('obstacles to recovery', () => {
  test('reports a lost etcd quorum, and counts members that are down, paused or cut off as unavailable', () => {
    const stores = (...states: string[]) => states.map((state, i) => member(`etcd-${i + 1}`, state));
    assert.equal(obstacle([...stores('down', 'running', 'running'), ...others], 'etcd-1'), undefined);
    assert.match(
      obstacle([...stores('down', 'paused', 'running'), ...others], 'etcd-1') ?? '',
      /No quorum: 1 of 3/,
    );
    assert.match(obstacle([member('etcd-1', 'running', true), ...others], 'etcd-1') ?? '', /0 of 1/);
  });

  test('reports that recovery is blocked if the only scheduler, controller manager or API server is down', () => {
    const lab = (dead: string) =>
      [member('etcd-1'), ...others].map((each) => (each.name === dead ? { ...each, state: 'down' } : each));
    assert.match(obstacle(lab('scheduler-1'), 'scheduler-1') ?? '', /no other scheduler/);
    assert.match(obstacle(lab('controller-manager-1'), 'node-1') ?? '', /no other controller manager/);
    assert.match(obstacle(lab('apiserver-1'), 'node-1') ?? '', /No API server/);
    assert.equal(obstacle(lab('node-1'), 'node-1'), undefined);
    assert.equal(obstacle(lab('scheduler-1'), 'etcd-1'), undefined);
  });
});
