import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, type Story } from '../testing/runs.ts';
import { type Fault, FAULT_TYPES, faultText } from './faults/index.ts';
import { planTrials } from './plan.ts';
import type { Read } from './run.ts';

const story: Story = (run) =>
  run
    .put('other', 'Database/db')
    .put('operator', 'Secret/db-tls')
    .put('operator', 'Secret/db-tls-internal')
    .put('operator', 'Database/db', { status: { seen: '2026-01-01T00:00:00Z' } })
    .put('operator', 'Database/db', { status: { seen: '2026-01-01T00:00:01Z' } })
    .delete('other', 'Database/db')
    .delete('operator', 'Secret/db-tls');

const planOf = (reads: Read[], own = story) => planTrials(baselineOf(own, { reads }));
const typesOf = (reads: Read[], own = story) =>
  [...new Set(planOf(reads, own).faults.map(({ type }) => type))].sort();

test('the plan has a crash after every write except timestamp-only updates, and orders the crashes by priority', () => {
  const { faults } = planOf([]);
  assert.deepEqual(faults.filter(({ type }) => type === 'crash').map(faultText), [
    'Killed after creating Secret db-tls.',
    'Killed after creating Secret db-tls-internal.',
    'Killed after updating status.seen of Database db.',
    'Killed after deleting Secret db-tls.',
  ]);
  assert.deepEqual(
    faults.slice(0, 2).map(({ type }) => type),
    ['restart', 'crash'],
  );
});

test("a plan skips fault types that cannot affect the operator's way of reading objects, and notes them", () => {
  assert.deepEqual(
    typesOf(['watch databases', 'watch secrets', 'cached-list databases']),
    [...FAULT_TYPES].sort(),
  );
  assert.deepEqual(typesOf(['list databases']), [
    'conflict',
    'crash',
    'downtime',
    'late-write',
    'lost-response',
    'restart',
  ]);
  assert.deepEqual(
    planOf(['list databases']).notes.map((note) => note.split(':')[0]),
    ['lag and relist', 'old-view'],
  );
});

test('no downtime fault is planned for an operator with a webhook, unless its failurePolicy is Ignore', () => {
  const hooked =
    (failurePolicy: string): Story =>
    (run) =>
      story(run.put('other', 'ValidatingWebhookConfiguration/hook', { webhooks: [{ failurePolicy }] }));
  assert.ok(!typesOf(['watch databases'], hooked('Fail')).includes('downtime'));
  assert.ok(typesOf(['watch databases'], hooked('Ignore')).includes('downtime'));
});

test("a planned downtime spans an object's creation and deletion, so that the operator misses both", () => {
  const texts = planOf(['watch databases']).faults.map(faultText);
  assert.ok(texts.includes('Was down during the creation of Database db and the deletion of Database db.'));
});

test('the crash after a Service write is planned early, even if 20 similar Secret writes precede it', () => {
  const many: Story = (run) => {
    for (let index = 0; index < 20; index++) run.put('operator', `Secret/s-${index}`);
    return run.put('operator', 'Service/web').put('operator', 'Pod/web');
  };
  assert.ok(
    planOf([], many)
      .faults.filter(({ type }) => type === 'crash')
      .slice(0, 3)
      .some(({ at }) => at.object === 'Service web'),
  );
});

test("the first planned crash comes between the writes of two Secrets, not during the operator's startup", () => {
  const { faults } = planOf([], (run) =>
    run
      .put('operator', 'ConfigMap/lock')
      .put('operator', 'ConfigMap/metrics')
      .put('other', 'Database/db')
      .put('operator', 'Service/db')
      .put('operator', 'Secret/db-tls')
      .put('operator', 'Secret/db-tls-internal'),
  );
  assert.equal(faultText(faults[1] as Fault), 'Killed after creating Secret db-tls.');
});

const ALL_READS: Read[] = ['watch databases', 'watch secrets', 'cached-list databases'];

test('the first trials cover every fault type and workload step, even if the first step has all the top-ranked faults', () => {
  const busy: Story = (run) => {
    run.put('other', 'Database/db');
    for (const name of 'abcdefghijklmnopqrst') run.put('operator', `Secret/${name}`);
    for (const field of ['size', 'version', 'paused'])
      run
        .put('other', 'Database/db', { spec: { [field]: 1 } })
        .put('operator', 'Database/db', { status: { [field]: 1 } });
    return run;
  };
  const { faults, steps } = planOf(ALL_READS, busy);
  const first = faults.slice(0, 18);
  assert.ok(faults.length > 80);
  assert.equal(first[0]?.type, 'restart');
  assert.deepEqual(new Set(first.map(({ type }) => type)), new Set(FAULT_TYPES));
  assert.equal(new Set(first.map((fault) => steps.get(fault))).size, 5);
  assert.equal(steps.get(first[0]), 'the end of the workload');
});

test('a lag after a write without a resourceVersion is the second trial, even after many protected writes', () => {
  const { faults } = planOf(ALL_READS, (run) => {
    run.put('other', 'Database/db');
    for (const name of 'abcdefghij')
      run.put('operator', `Secret/${name}`).put('operator', 'Database/db', { status: { name } });
    run.isGuarded = false;
    return run.put('operator', 'Database/db', { status: { name: 'evicted' } });
  });
  assert.equal(
    faultText(faults[1] as Fault),
    'The Database watch lagged behind, starting with the update of status.name of Database db (11th time).',
  );
});

test('a write whose fields differ between the baseline runs gets only one conflict trial', () => {
  const { faults } = planOf([], (run) =>
    run.put('other', 'Database/db').put('operator', 'Database/db', { status: { [run.seed]: 1 } }),
  );
  assert.equal(faults.filter(({ type }) => type === 'conflict').length, 1);
});

test('the plan has exactly one restart, as its first trial, even if the baseline runs end with different steps', () => {
  const { faults } = planOf([], (run) =>
    story(run)
      .put('other', 'Database/last')
      .put('other', 'Database/last', { spec: { [run.seed]: 1 } }),
  );
  assert.equal(
    faults.findLastIndex(({ type }) => type === 'restart'),
    0,
  );
});

test('SHARD-1 each fault of a plan is in exactly one shard, and shards do not overlap even if their baselines differ', () => {
  const shardsOf = (own: Story) =>
    [1, 2, 3].map((index) => planTrials(baselineOf(own, { reads: ALL_READS }), { index, count: 3 }).faults);
  const usual: Story = (run) => story(run).put('operator', 'Pod/db-7f9c4').put('other', 'Database/last');
  const other: Story = (run) =>
    story(run.put('operator', 'Service/extra'))
      .put('other', 'Database/last')
      .put('operator', 'Pod/db-03ab1')
      .put('other', 'Database/later');
  const [one, two] = [shardsOf(usual), shardsOf(other)];
  assert.deepEqual(one.flat().map(faultText).sort(), planOf(ALL_READS, usual).faults.map(faultText).sort());
  assert.ok(one.every(({ length }) => length > 0));
  const textsOf = (faults: readonly Fault[]) =>
    faults.map((fault) => faultText(fault).replace(/db-\d\w+/, 'db-HASH'));
  for (const [index, faults] of one.entries()) {
    const elsewhere = textsOf(two.toSpliced(index, 1).flat());
    assert.deepEqual(
      textsOf(faults).filter((text) => elsewhere.includes(text)),
      [],
    );
  }
});
