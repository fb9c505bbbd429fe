import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, type Story } from '../../testing/runs.ts';
import { planTrials } from '../plan.ts';
import type { Moment, Read } from '../run.ts';
import { parseRequest } from '../wire.ts';
import type { Injection } from './fault-type.ts';
import { faultText } from './index.ts';
import { slowList } from './slow-list.ts';

const story: Story = (run) =>
  run
    .put('other', 'Database/db')
    .put('operator', 'Secret/db-tls')
    .put('other', 'Database/db', { spec: { size: 2 } })
    .put('operator', 'Pod/db-1');

function planned(type: string, reads: Read[]): string[] {
  const { faults } = planTrials(baselineOf(story, { reads }));
  return faults.flatMap((fault) => (fault.type === type ? [faultText(fault)] : [])).sort();
}

test('a slow-list fault is planned for each watched kind that has objects, both during and after the workload', () => {
  assert.deepEqual(
    planned('slow-list', ['watch databases', 'watch secrets', 'watch services', 'list pods']),
    [
      'Restarted after creating Secret db-tls, with a slow list of databases.',
      'Restarted after creating Secret db-tls, with a slow list of secrets.',
      'Restarted after the workload, with a slow list of databases.',
      'Restarted after the workload, with a slow list of secrets.',
    ],
  );
  assert.deepEqual(planned('slow-list', ['watch databases']), []);
});

test('the first slow list is that of the custom resource that changes least, apart from its finalizers', () => {
  const firstAfter = (update: Record<string, object>) => {
    const configured: Story = (run) =>
      run
        .put('other', 'CustomResourceDefinition/flavors')
        .put('other', 'CustomResourceDefinition/racks')
        .put('other', 'Flavor/small')
        .put('other', 'Rack/one')
        .put('operator', 'Rack/one', update);
    const { faults } = planTrials(baselineOf(configured, { reads: ['watch flavors', 'watch racks'] }));
    return faults.find((fault) => fault.type === 'slow-list')?.resource;
  };
  assert.equal(firstAfter({ status: { used: 1 } }), 'flavors');
  // In a tie, the resource that the operator lists last comes first.
  assert.equal(firstAfter({ metadata: { finalizers: ['example.com/in-use'] } }), 'racks');
});

test('a late-write fault is planned only for a write that the workload or another client could overtake', () => {
  assert.deepEqual(planned('late-write', []), ['Was delayed while creating Secret db-tls.']);
});

test('the slow-list fault delays the first plain or streaming list of its kind, by at most 5 s', async () => {
  const delayOf = async (path: string, state: Partial<Injection> = {}) => {
    let totalMs = 0;
    const delayEvent = async (ms: number) => void (totalMs += ms);
    const injection = { phase: 'over', idleMs: Infinity, delayEvent, ...state } as Injection;
    const hooks = slowList.inject(
      { type: 'slow-list', at: {} as Moment, isSettled: true, resource: 'pods' },
      injection,
    );
    for (const _ of ['first', 'again'])
      await hooks.beforeRequest?.(parseRequest('GET', `/api/v1/${path}`), Buffer.of());
    return totalMs;
  };
  for (const path of ['pods', 'pods?watch=true', 'pods?watch=true&sendInitialEvents=true&resourceVersion=5'])
    assert.equal(await delayOf(path), 1000, path);
  for (const path of ['secrets', 'namespaces/default/pods/web', 'pods?watch=true&resourceVersion=5'])
    assert.equal(await delayOf(path), 0, path);
  assert.equal(await delayOf('pods', { phase: 'armed' }), 0);
  assert.equal(await delayOf('pods', { idleMs: 0 }), 5000);
});
