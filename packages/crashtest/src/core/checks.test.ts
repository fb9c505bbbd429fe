import assert from 'node:assert/strict';
import { test } from 'node:test';
import { baselineOf, RunBuilder, type Story } from '../testing/runs.ts';
import { compare, compareUnfinished, disagreements } from './checks.ts';

function messages(usual: Story, trial: Story, ignore: string[] = []): string[] {
  return compare(baselineOf(usual, { ignore }), trial(new RunBuilder('zzzzz')).build()).map(
    ({ message }) => message,
  );
}

const database: Story = (run) => run.put('other', 'Database/db');
const withTls: Story = (run) => database(run).put('operator', 'Secret/db-tls', run.ownedBy('Database/db'));
const withBoth: Story = (run) => withTls(run).put('operator', 'Secret/db-tls-internal');

test('the comparison with the baseline run reports objects that are missing, left behind or stuck in Terminating', () => {
  const removed: Story = (run) => withTls(run).delete('operator', 'Secret/db-tls');
  const stuck: Story = (run) =>
    withTls(run).put('other', 'Secret/db-tls', { metadata: { deletionTimestamp: 'now' } });
  assert.deepEqual(messages(withBoth, withBoth), []);
  assert.deepEqual(messages(withBoth, withTls), ['Secret db-tls-internal was never created.']);
  assert.deepEqual(messages(withTls, removed), ['Secret db-tls was deleted and not recreated.']);
  assert.deepEqual(messages(removed, withTls), ['Secret db-tls was left behind.']);
  assert.deepEqual(messages(removed, stuck), ['Secret db-tls is stuck in Terminating.']);
});

test('objects with generated names are compared by count per owner and kind, even if generateName is not set', () => {
  for (const metadata of [{ generateName: 'db-' }, {}]) {
    const pods =
      (count: number): Story =>
      (run) => {
        database(run);
        for (let index = 0; index < count; index++)
          run.put('operator', `Pod/db-${run.seed}${index}`, run.ownedBy('Database/db', metadata));
        return run.put('operator', 'Database/db', { status: { pods: { [`db-${run.seed}0`]: 'up' } } });
      };
    assert.deepEqual(messages(pods(1), pods(1)), []);
    assert.deepEqual(messages(pods(1), pods(2)), ['Pod * of Database db: 2 objects instead of 1.']);
  }
});

test('an object that is created more often than in the baseline is reported, even if the final state is the same', () => {
  const again: Story = (run) =>
    withTls(run)
      .delete('operator', 'Secret/db-tls')
      .put('operator', 'Secret/db-tls', run.ownedBy('Database/db'));
  assert.deepEqual(messages(withTls, again), [
    'Secret db-tls was created twice, but once in undisturbed runs.',
  ]);
});

test('recreating a dependent of a deleted owner is not reported if the dependent is then garbage collected', () => {
  const deleted: Story = (run) =>
    withTls(run).delete('other', 'Database/db').delete('other', 'Secret/db-tls');
  const late: Story = (run) =>
    deleted(run)
      .put('operator', 'Secret/db-tls', run.ownedBy('Database/db'))
      .delete('other', 'Secret/db-tls');
  assert.deepEqual(messages(deleted, late), []);
});

test('only the presence of nondeterministic fields is checked; timestamps, reasons and list order are ignored', () => {
  const status =
    (more: (seed: string) => object): Story =>
    (run) =>
      database(run).put('operator', 'Database/db', {
        status: { id: run.seed, phase: 'Ready', ...more(run.seed) },
      });
  const usual = status(() => ({
    at: '2026-01-01T00:00:00Z',
    list: [1, 2],
    conditions: [{ type: 'A', status: 'True', reason: 'x' }],
  }));
  const same = {
    at: '2026-01-01T00:00:09Z',
    list: [2, 1],
    conditions: [{ type: 'A', status: 'True', reason: 'y' }],
  };
  assert.deepEqual(
    messages(
      usual,
      status(() => same),
    ),
    [],
  );
  assert.deepEqual(
    messages(
      usual,
      status(() => ({ ...same, id: undefined, phase: 'Failed' })),
    ),
    ['Database db has no status.id.', 'Database db has status.phase "Failed" instead of "Ready".'],
  );
});

test('conditions are compared by status, and a missing condition is reported only if it should be True', () => {
  const conditions =
    (statuses: Record<string, string>): Story =>
    (run) =>
      run.put('operator', 'Database/db', {
        status: { conditions: Object.entries(statuses).map(([type, status]) => ({ type, status })) },
      });
  const usual = conditions({ Ready: 'True', Progressing: 'False' });
  assert.deepEqual(messages(usual, conditions({ Ready: 'True', Degraded: 'False' })), []);
  assert.deepEqual(messages(usual, conditions({ Progressing: 'True' })), [
    'Database db has no status.conditions[Ready].status.',
    'Database db has status.conditions[Progressing].status "True" instead of "False".',
  ]);
});

test('the message for a list field that differs from the baseline names the extra or missing item', () => {
  const withFinalizers =
    (...finalizers: string[]): Story =>
    (run) =>
      run.put('operator', 'Database/db', { metadata: { finalizers } });
  const [one, two] = [withFinalizers('a'), withFinalizers('a', 'b')];
  assert.deepEqual(messages(one, two), ['Database db has an unexpected "b" in metadata.finalizers.']);
  assert.deepEqual(messages(two, one), ['Database db has no "b" in metadata.finalizers.']);
});

test('an owner reference to a deleted object is reported, even if a new object has the same name', () => {
  const story =
    (isUpdated: boolean): Story =>
    (run) => {
      withTls(run).delete('other', 'Database/db').put('other', 'Database/db');
      return isUpdated ? run.put('operator', 'Secret/db-tls', run.ownedBy('Database/db')) : run;
    };
  assert.match(
    messages(story(true), story(false)).join(),
    /<UID of a deleted Database>" instead of "<UID of Database db>/,
  );
});

test('a Secret that differs from the baseline is reported without revealing its values', () => {
  const secret =
    (key: string): Story =>
    (run) =>
      run.put('operator', 'Secret/s', { data: { key } });
  const symptoms = compare(baselineOf(secret('first')), secret('second')(new RunBuilder('z')).build());
  assert.equal(symptoms[0]?.message, 'Secret s has a different data.key.');
  assert.doesNotMatch(JSON.stringify(symptoms), /first|second/);
});

test('--ignore masks a kind, a field, or a field of one kind', () => {
  const count =
    (value: number): Story =>
    (run) =>
      run.put('operator', 'Database/db', { status: { retries: { count: value } } });
  for (const pattern of [
    'Database',
    'databases',
    'status.retries',
    '.status.retries.count',
    'Database:status.retries',
    'Database.status',
    'status.*.count',
  ])
    assert.deepEqual(messages(count(1), count(2), [pattern]), [], pattern);
  for (const pattern of ['Secret', 'Secret:status.retries', 'status.retr', '('])
    assert.equal(messages(count(1), count(2), [pattern]).length, 1, pattern);
  assert.deepEqual(messages(withBoth, database, ['Secret']), []);
});

test('objects derived by built-in controllers are not compared', () => {
  const derived: Story = (run) => withTls(run).put('other', 'ReplicaSet/old', run.ownedBy('Database/db'));
  assert.deepEqual(messages(derived, withTls), []);
  const defaults: Story = (run) =>
    withTls(run).put('other', 'ServiceAccount/default').put('other', 'ConfigMap/kube-root-ca.crt');
  assert.deepEqual(messages(defaults, withTls), []);
});

test('if the workload did not finish, changes that belong to its remaining steps are not reported as missing', () => {
  const usual: Story = (run) =>
    withBoth(run).put('other', 'Database/next').put('operator', 'Secret/next-tls');
  const symptoms = compareUnfinished(baselineOf(usual), withTls(new RunBuilder('z')).build());
  assert.deepEqual(
    symptoms.map(({ message }) => message),
    ['Secret db-tls-internal was never created.'],
  );
});

test('an unfinished trial does not report updates as missing if the operator combined them into one write', () => {
  const usual: Story = (run) =>
    database(run)
      .put('operator', 'Database/db', { status: { size: 1 } })
      .put('operator', 'Database/db', { status: { size: 1, zone: 'a' } })
      .put('operator', 'Database/db', { status: { size: 1, zone: 'a', phase: 'Ready' } });
  const trial = database(new RunBuilder('z')).put('operator', 'Database/db', {
    status: { size: 1, zone: 'a' },
  });
  assert.deepEqual(
    compareUnfinished(baselineOf(usual), trial.build()).map(({ message }) => message),
    ['The operator never updated status.phase of Database db.'],
  );
});

test('baseline runs (without faults) that end with different objects are reported as inconsistent', () => {
  assert.deepEqual(disagreements(baselineOf(withBoth)), []);
  assert.deepEqual(
    disagreements(baselineOf((run) => (run.seed === 'bbbbb' ? withTls(run) : withBoth(run)))),
    ['Secret db-tls-internal: the runs ended with 1, 0, 1 of these'],
  );
});

test("the images in a Node's status are not compared", () => {
  const node = (run: RunBuilder, images: string[]) => run.put('operator', 'Node/a', { status: { images } });
  assert.deepEqual(
    compare(
      baselineOf((run) => node(run, [])),
      node(new RunBuilder('z'), ['web']).build(),
    ),
    [],
  );
});
