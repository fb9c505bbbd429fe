import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  CpuAssignments,
  cpuHints,
  type CpuPolicyOptions,
  type CpuRequest,
  SmtAlignmentError,
} from './cpu-assignments.ts';
import { formatCpuSet, parseCpuSet } from '../../../core/cpu-set.ts';
import type { CpuTopology } from '../../topology-manager/core/cpu-topology.ts';
import { distributeCpus } from './distribute-cpus.ts';
import { takeCpus } from './take-cpus.ts';

/**
 * Builds a CPU topology with two threads per core. CPU IDs go to the first thread of every core, and then to
 * the second threads. Cores alternate between the sockets, and each socket has one NUMA node.
 */
function machine(cores: number, sockets: number): CpuTopology {
  return Array.from({ length: 2 * cores }, (_, id) => {
    const core = id % cores;
    return { id, core, socket: core % sockets, numaNode: core % sockets };
  });
}

test("CPU lists are parsed and formatted in the kernel's format", () => {
  for (const text of ['', '0', '0-3', '0-1,4,6-8']) assert.equal(formatCpuSet(parseCpuSet(text)), text);
  for (const text of ['a', '3-1', '1-', '-1'])
    assert.throws(() => parseCpuSet(text), /not a list of CPUs/, text);
});

test('CPUs are allocated close together, keeping unused sockets and cores free', () => {
  const one = machine(4, 1);
  const two = machine(6, 2);
  const cases: [title: string, topology: CpuTopology, free: string, count: number, taken: string][] = [
    ['a core has both threads', one, '0-7', 2, '0,4'],
    ['a core that is in use is filled first', one, '1-3,5-7,4', 1, '4'],
    ['the only whole core is taken for two', one, '0-3,6', 2, '2,6'],
    ['one more than a core', one, '0-7', 3, '0-1,4'],
    ['a socket is taken whole', two, '0-11', 6, '0,2,4,6,8,10'],
    ['the fuller socket comes first', two, '1-5,7-11', 2, '2,8'],
  ];
  for (const [title, topology, free, count, taken] of cases)
    assert.equal(formatCpuSet(takeCpus(topology, parseCpuSet(free), count)), taken, title);
  assert.equal(formatCpuSet(takeCpus(one, parseCpuSet('0-7'), 4, 'spread')), '0-3', 'a thread of each core');
  assert.throws(
    () => takeCpus(one, parseCpuSet('0-1'), 3),
    /not enough cpus available to satisfy request: requested=3, available=2/,
  );
});

test('CPUs are distributed evenly if one NUMA node does not have enough', () => {
  const two = machine(8, 2);
  const distribute = (free: string, count: number, groupSize = 1) => {
    const taken = distributeCpus(two, parseCpuSet(free), count, { groupSize, order: 'packed' });
    return [0, 1].map((node) => two.filter(({ id, numaNode }) => numaNode === node && taken.has(id)).length);
  };
  assert.deepEqual(distribute('0-15', 4), [4, 0], 'one node is enough');
  assert.deepEqual(distribute('0-15', 10), [5, 5]);
  assert.deepEqual(distribute('0-15', 10, 2), [6, 4], 'whole cores only');
  assert.deepEqual(distribute('0-1,3,5,7,9,11,13,15', 9), [1, 8], 'an even share is not possible');
});

describe('exclusive CPUs', () => {
  const none: CpuPolicyOptions = {
    fullCoresOnly: false,
    acrossNumaNodes: false,
    acrossCores: false,
    strictReservation: false,
  };
  const request = (
    podUid: string,
    count: number,
    container = 'app',
    runsOnce: string[] = [],
  ): CpuRequest => ({
    podUid,
    container,
    count,
    runsOnce: new Set(runsOnce),
  });
  const create = (options: Partial<CpuPolicyOptions> = {}) =>
    new CpuAssignments(machine(4, 1), parseCpuSet('0,4'), { ...none, ...options });
  const text = (cpus: CpuAssignments, podUid: string, container = 'app') =>
    formatCpuSet(cpus.cpusOf(podUid, container) ?? new Set());

  test('CPU-1 CPU-2 containers without exclusive CPUs use the shared pool, which regains released CPUs', () => {
    const cpus = create();
    cpus.assign(request('a', 2));
    cpus.assign(request('b', 1));
    cpus.assign(request('c', 0));
    assert.deepEqual([text(cpus, 'a'), text(cpus, 'b'), text(cpus, 'c')], ['1,5', '2', '']);
    assert.equal(formatCpuSet(cpus.shared), '0,3-4,6-7');
    assert.throws(() => cpus.assign(request('d', 4)), /requested=4, available=3/);
    assert.ok(cpus.release('a') && !cpus.release('a'));
    assert.equal(formatCpuSet(cpus.shared), '0-1,3-7');
  });

  test('a container reuses the CPUs of the init containers before it', () => {
    const cpus = create();
    cpus.assign(request('a', 4, 'init', ['init']));
    cpus.assign(request('a', 2, 'app', ['init']));
    cpus.assign(request('a', 2, 'second', ['init']));
    assert.deepEqual(
      [text(cpus, 'a', 'init'), text(cpus, 'a'), text(cpus, 'a', 'second')],
      ['1-2,5-6', '1,5', '2,6'],
    );
    assert.equal(formatCpuSet(cpus.shared), '0,3-4,7');
  });

  test('supports the full-pcpus-only and strict-cpu-reservation options', () => {
    const whole = create({ fullCoresOnly: true });
    assert.throws(
      () => whole.assign(request('a', 3)),
      (error) =>
        error instanceof SmtAlignmentError &&
        /requested 3 cpus not multiple cpus per core = 2/.test(error.message),
    );
    assert.equal(formatCpuSet(create({ strictReservation: true }).shared), '1-3,5-7');
  });

  test('a restarted kubelet restores its CPU assignments, and rejects saved state that does not match the node', () => {
    const before = create();
    before.assign(request('a', 2));
    const state = JSON.parse(JSON.stringify(before.state));
    assert.deepEqual(state, {
      policyName: 'static',
      defaultCpuSet: '0,2-4,6-7',
      entries: { a: { app: '1,5' } },
    });
    const after = create();
    after.restore(state);
    assert.equal(text(after, 'a'), '1,5');
    const broken: [RegExp, object][] = [
      [/not all reserved cpus: "0,4" are present/, { defaultCpuSet: '2-4,6-7' }],
      [/overlap/, { defaultCpuSet: '0-7' }],
      [
        /current set of available CPUs "0-7" doesn't match with CPUs in state "0-8"/,
        { defaultCpuSet: '0,2-4,6-8' },
      ],
    ];
    for (const [problem, change] of broken)
      assert.throws(() => create().restore({ ...state, ...change }), problem);
  });
});

test('CPU topology hints list the sets of NUMA nodes with enough free CPUs, and prefer the smallest', () => {
  const two = machine(4, 2);
  const hints = (free: string, count: number, reusable = '') =>
    cpuHints(two, { free: parseCpuSet(free), reusable: parseCpuSet(reusable), count }).map(
      ({ nodes, isPreferred }) => `${nodes}${isPreferred ? '!' : ''}`,
    );
  assert.deepEqual(hints('0-7', 2), ['1!', '2!', '3']);
  assert.deepEqual(hints('0-7', 5), ['3!']);
  assert.deepEqual(hints('0-1', 2), ['3'], 'one node would do, but has not enough free ones');
  assert.deepEqual(hints('1-7', 2, '0'), ['1!', '3'], 'CPUs that are passed on have to be among them');
  assert.deepEqual(hints('0', 2), []);
});
