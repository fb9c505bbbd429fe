import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { SMALL_LAB, testAllocator, testPlan } from '../testing/plans.ts';
import { memberCommand } from './member-command.ts';
import { asRanges, listNames, namesOf } from './member-ranges.ts';
import { type LabPlan, membersOf } from './plan.ts';
import { extendPlan, relocatePlan } from './planning.ts';
import { clocksOf, clocksOfLab } from './timings.ts';
import { HOLLOW_NODES_MAX } from './up-settings.ts';

const hollow = (nodes: number) => testPlan({ driver: 'hollow', nodes });

suite('many nodes', () => {
  test('PLAN-1 when a lab grows, added nodes run in shared processes, and existing nodes keep their own', () => {
    const grown = extendPlan(hollow(5), { ...SMALL_LAB, driver: 'hollow', nodes: 300 }, testAllocator());
    for (const plan of [grown, relocatePlan(grown, 'restored', testAllocator())]) {
      const groups = Map.groupBy(membersOf(plan, 'node'), ({ process }) => process);
      assert.deepEqual(
        [...groups].map(([name, { length }]) => [name, length]),
        [
          [undefined, 5],
          ['hollow-nodes-1', 245],
          ['hollow-nodes-2', 50],
        ],
      );
    }
    assert.ok(testPlan({ nodes: 6 }).members.every(({ process }) => process === undefined));
  });

  test('the default pod CIDR is widened for more than 100 nodes, but a CIDR that the user has set is kept', () => {
    assert.equal(hollow(100).clusterCidr, '10.244.0.0/16');
    const large = { driver: 'hollow', nodes: 101 } as const;
    assert.equal(testPlan({ ...large, ipFamily: 'dual' }).clusterCidr, '10.244.0.0/14,fd00:10:244::/54');
    assert.equal(testPlan({ ...large, network: { podSubnet: '10.0.0.0/12' } }).clusterCidr, '10.0.0.0/12');
  });

  test('every node of the largest lab has a pod CIDR within the pod network', () => {
    const plan = testPlan({ driver: 'hollow', ipFamily: 'dual', nodes: HOLLOW_NODES_MAX });
    const last = must(membersOf(plan, 'node').at(-1));

    assert.equal(plan.clusterCidr, '10.224.0.0/11,fd00:10:244::/51');
    assert.ok(
      memberCommand(plan, last, { config: '', data: '' }).includes(
        '--pod-cidr=10.236.120.0/24,fd00:10:244:c78::/64',
      ),
    );
  });

  test('a lab cannot outgrow a wide pod network, because the pod CIDRs of its nodes would change', () => {
    const grow = (from: number, nodes: number) =>
      extendPlan(hollow(from), { ...SMALL_LAB, driver: 'hollow', nodes }, testAllocator()).clusterCidr;

    assert.equal(grow(101, 1024), '10.244.0.0/14');
    assert.throws(() => grow(101, 1025), /has room for 1024 nodes/);
    assert.equal(grow(100, 1025), '10.224.0.0/11');
    assert.equal(grow(1025, 1026), '10.224.0.0/11');
  });

  test('gives the nodes of a large new lab fixed pod CIDRs, but not nodes that are added later', () => {
    const request = { ...SMALL_LAB, driver: 'hollow', ipFamily: 'dual' } as const;
    const plan = extendPlan(
      testPlan({ ...request, nodes: 999 }),
      { ...request, nodes: 1000 },
      testAllocator(),
    );
    const networks = membersOf(plan, 'node').map((node) =>
      memberCommand(plan, node, { config: '', data: '' }).find((word) => word.startsWith('--pod-cidr=')),
    );
    assert.equal(new Set(networks).size, 1000);
    assert.deepEqual(networks.slice(-2), ['--pod-cidr=10.244.25.0/24,fd00:10:244:19::/64', undefined]);
  });

  test('Leases last longer in labs of more than 100 nodes', () => {
    assert.deepEqual(clocksOfLab(hollow(100)), clocksOf('lab'));
    assert.deepEqual(
      [101, 400, 1000, 5000].map((nodes) => clocksOfLab(hollow(nodes)).nodeLease),
      [8, 16, 28, 140],
    );
    assert.deepEqual(clocksOfLab({ ...hollow(1000), timings: 'kubernetes' }), clocksOf('kubernetes'));
  });

  test('API servers have more seats in labs of more than 100 nodes, unless the user sets the number', () => {
    const seatFlags = (plan: LabPlan) =>
      membersOf(plan, 'apiserver')
        .slice(0, 1)
        .flatMap((member) => memberCommand(plan, member, { config: '', data: '' }))
        .filter((word) => word.includes('requests-inflight'));
    assert.deepEqual(seatFlags(hollow(100)), []);
    assert.deepEqual(seatFlags(hollow(101)), [
      '--max-requests-inflight=400',
      '--max-mutating-requests-inflight=200',
    ]);
    const extraArgs = { apiserver: { 'max-requests-inflight': '20' } };
    assert.deepEqual(seatFlags({ ...hollow(101), extraArgs }), [
      '--max-mutating-requests-inflight=200',
      '--max-requests-inflight=20',
    ]);
  });

  test('a range such as node-2..5 expands to both endpoints and every existing node between them', () => {
    const plan = { members: hollow(5).members.filter(({ name }) => name !== 'node-3') };
    for (const word of ['node-2..5', 'node-5..2', 'node-2..node-5'])
      assert.deepEqual(namesOf(plan, word), ['node-2', 'node-4', 'node-5']);
    assert.deepEqual(namesOf(plan, 'node-4..99999999999'), ['node-4', 'node-5', 'node-99999999999']);
    assert.deepEqual(namesOf(plan, 'node-1..'), ['node-1..']);
  });

  test('a long list of member names is abbreviated', () => {
    const nodes = (...indexes: number[]) => indexes.map((index) => `node-${index}`);
    assert.deepEqual(asRanges(['lb-1', ...nodes(2, 3, 9, 10, 11)]), [
      'lb-1',
      'node-2',
      'node-3',
      'node-9..11',
    ]);
    const odd = nodes(...Array.from({ length: 50 }, (_, i) => 2 * i + 1));
    assert.equal(listNames(odd), 'node-1, node-3, node-5, … (50 in total)');
  });
});
