import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CronJob, Job, newControllerRef, type NewObject } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { must, rfc3339 } from '@kubelab/component-base';
import { type Harness, podSpec, startHarness } from '../testing/harness.ts';
import { cronJobController } from './controller.ts';
import { planCronJob } from './plan.ts';

const MINUTE_MS = 60_000;
const tick = (spec: Partial<CronJob['spec']> = {}): NewObject<CronJob> => ({
  metadata: { name: 'tick', namespace: 'default' },
  spec: { schedule: '* * * * *', jobTemplate: { spec: { template: { spec: podSpec } } }, ...spec },
});
const start = (spec: Partial<CronJob['spec']> = {}): Promise<Harness> =>
  startHarness((deps) => [cronJobController(deps)], {
    prepare: (client) => void client.seed(CronJob, tick(spec)),
  });
const names = ({ client }: Harness) => client.objects(Job).map(({ metadata }) => metadata.name);
const end = async ({ client, clock, quiet }: Harness, name: string, type = 'Complete') => {
  const now = rfc3339(clock.now());
  client.mutate(Job, `default/${name}`, (job) => {
    job.status = { completionTime: now, conditions: [{ type, status: 'True', lastTransitionTime: now }] };
  });
  await quiet();
};

test('CRJ-1 exactly one Job starts at each scheduled time, named after that minute', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  assert.deepEqual(names(harness), []);
  const minute = harness.clock.now() / MINUTE_MS;
  await harness.pass(2 * MINUTE_MS + 1_000);
  assert.deepEqual(names(harness), [`tick-${minute + 1}`, `tick-${minute + 2}`]);
  const status = harness.client.find(CronJob, 'default/tick')?.status;
  assert.equal(status?.lastScheduleTime, rfc3339((minute + 2) * MINUTE_MS));
  assert.equal(status?.active?.length, 2);
  assert.match(status?.active?.[0]?.resourceVersion ?? '', /^\d+$/);
});

test("CRJ-1 a finished Job is not deleted until the CronJob's status records it, so that it does not run twice", async (t) => {
  const harness = await start({ schedule: '@hourly', successfulJobsHistoryLimit: 0 });
  t.after(harness.stop);
  const { client, pass } = harness;
  await pass(60 * MINUTE_MS - 1_000);
  client.intercept(failing({ verb: 'update', resource: 'cronjobs' }, undefined, 10));
  await pass(1_000);
  await end(harness, must(names(harness)[0]));
  await pass(MINUTE_MS);
  assert.deepEqual(names(harness), []);
  assert.equal(harness.events.filter(({ reason }) => reason === 'SuccessfulCreate').length, 1);
  assert.ok(client.find(CronJob, 'default/tick')?.status?.lastSuccessfulTime);
});

test('CRJ-2 Forbid waits for the running Job, and Replace deletes it', async (t) => {
  const forbid = await start({ concurrencyPolicy: 'Forbid' });
  t.after(forbid.stop);
  await forbid.pass(3 * MINUTE_MS);
  assert.equal(names(forbid).length, 1);
  assert.equal(forbid.events.at(-1)?.reason, 'JobAlreadyActive');
  await end(forbid, names(forbid)[0] ?? '');
  assert.deepEqual(
    forbid.events.filter(({ reason }) => reason === 'SawCompletedJob').map(({ message }) => message),
    [`Saw completed job: ${names(forbid)[0]}, condition: Complete`],
  );
  await forbid.pass(MINUTE_MS);
  assert.equal(names(forbid).length, 2);
  const replace = await start({ concurrencyPolicy: 'Replace' });
  t.after(replace.stop);
  await replace.pass(3 * MINUTE_MS);
  assert.equal(names(replace).length, 1);
});

test('CRJ-2 a running Job that the cache does not show yet stays active, and blocks the next one', async (t) => {
  const harness = await startHarness((deps) => [cronJobController(deps)], {
    prepare(client) {
      client.seed(CronJob, tick({ concurrencyPolicy: 'Forbid' }));
      const watch = client.watch.bind(client);
      client.watch = async function* (type, options) {
        for await (const event of watch(type, options)) if (type.kind !== Job.kind) yield event;
      };
    },
  });
  t.after(harness.stop);
  const active = () => harness.client.find(CronJob, 'default/tick')?.status?.active;
  await harness.pass(2 * MINUTE_MS + 1_000);
  assert.equal(names(harness).length, 1);
  assert.equal(active()?.length, 1);
  assert.ok(!harness.events.some(({ reason }) => reason === 'MissingJob'));
  harness.client.mutate(CronJob, 'default/tick', ({ spec }) => void (spec.suspend = true));
  await harness.quiet();
  harness.client.removeNow(Job, `default/${names(harness)[0]}`);
  await harness.pass(10_000);
  assert.equal(active(), undefined);
});

test('a Job created manually from the CronJob does not count as active and does not block other Jobs', async (t) => {
  const harness = await start({ concurrencyPolicy: 'Forbid' });
  t.after(harness.stop);
  const cron = must(harness.client.find(CronJob, 'default/tick'));
  await harness.client.create(Job, {
    metadata: {
      name: 'by-hand',
      namespace: 'default',
      annotations: { 'cronjob.kubernetes.io/instantiate': 'manual' },
      ownerReferences: [newControllerRef(cron, CronJob)],
    },
    spec: cron.spec.jobTemplate.spec ?? { template: {} },
  });
  await harness.pass(MINUTE_MS + 1_000);
  assert.equal(names(harness).length, 2);
  assert.equal(harness.client.find(CronJob, 'default/tick')?.status?.active?.length, 1);
  const unexpected = harness.events.find(({ reason }) => reason === 'UnexpectedJob');
  assert.equal(unexpected?.message, 'Saw a job that the controller did not create or forgot: by-hand');
});

test("a Job gets its template's labels, and an annotation with its scheduled time in the CronJob's time zone", async (t) => {
  const metadata = { labels: { app: 'tick' }, finalizers: ['example.com/keep'] };
  const harness = await start({
    schedule: '0 9 * * *',
    timeZone: 'Asia/Kolkata',
    jobTemplate: { metadata, spec: { template: { spec: podSpec } } },
  });
  t.after(harness.stop);
  await harness.pass(24 * 60 * MINUTE_MS);
  const [job] = harness.client.objects(Job);
  assert.deepEqual([job?.metadata.labels, job?.metadata.finalizers], [metadata.labels, undefined]);
  assert.match(
    job?.metadata.annotations?.['batch.kubernetes.io/cronjob-scheduled-timestamp'] ?? '',
    /^2026-\d\d-\d\dT09:00:00\+05:30$/,
  );
});

test('finished Jobs beyond the history limits are deleted, oldest first', async (t) => {
  const harness = await start({ successfulJobsHistoryLimit: 1 });
  t.after(harness.stop);
  for (let n = 0; n < 3; n++) {
    await harness.pass(MINUTE_MS);
    await end(harness, names(harness).at(-1) ?? '');
  }
  assert.equal(names(harness).length, 1);
});

test('a suspended CronJob starts no Jobs, and an invalid schedule is reported', async (t) => {
  const suspended = await start({ suspend: true });
  t.after(suspended.stop);
  await suspended.pass(5 * MINUTE_MS);
  assert.deepEqual(names(suspended), []);
  const broken = await start({ schedule: 'whenever' });
  t.after(broken.stop);
  assert.equal(broken.events[0]?.reason, 'UnparseableSchedule');
  const nowhere = await start({ timeZone: 'Mars/Base' });
  t.after(nowhere.stop);
  const { reason, message } = nowhere.events[0] ?? {};
  assert.deepEqual(
    [reason, message],
    ['UnknownTimeZone', 'invalid timeZone: "Mars/Base": unknown time zone Mars/Base'],
  );
});

const at = (text: string) => Date.parse(text);
const cases: [
  name: string,
  spec: Partial<CronJob['spec']>,
  last: string,
  now: string,
  want: string | undefined,
][] = [
  ['nothing is due yet', {}, '2026-01-01T10:00:00Z', '2026-01-01T10:00:59Z', undefined],
  ['due', {}, '2026-01-01T10:00:00Z', '2026-01-01T10:01:00Z', '2026-01-01T10:01:00Z'],
  [
    'CRJ-3 only the latest of many missed times',
    {},
    '2026-01-01T00:00:00Z',
    '2026-01-03T10:01:30Z',
    '2026-01-03T10:01:00Z',
  ],
  [
    'too late',
    { schedule: '0 * * * *', startingDeadlineSeconds: 60 },
    '2026-01-01T09:59:00Z',
    '2026-01-01T10:02:00Z',
    undefined,
  ],
  [
    'a time zone',
    { schedule: '0 9 * * *', timeZone: 'Europe/Berlin' },
    '2026-01-01T00:00:00Z',
    '2026-01-01T08:30:00Z',
    '2026-01-01T08:00:00Z',
  ],
  [
    'a step with a start value',
    { schedule: '0/5 * * * *' },
    '2026-01-01T09:00:00Z',
    '2026-01-01T09:07:00Z',
    '2026-01-01T09:05:00Z',
  ],
  [
    'a fixed interval after the last run',
    { schedule: '@every 1h' },
    '2026-01-01T09:10:00Z',
    '2026-01-01T11:30:00Z',
    '2026-01-01T11:10:00Z',
  ],
  [
    'a macro',
    { schedule: '@hourly' },
    '2026-01-01T09:30:00Z',
    '2026-01-01T10:30:00Z',
    '2026-01-01T10:00:00Z',
  ],
];
for (const [name, spec, last, now, want] of cases) {
  test(`computes the scheduled time for which a Job is due: ${name}`, () => {
    const metadata = {
      name: 'tick',
      namespace: 'default',
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: last,
    };
    const { dueMs } = planCronJob(
      { ...tick(spec), metadata, status: { lastScheduleTime: last } },
      [],
      at(now),
    );
    assert.equal(dueMs === undefined ? undefined : rfc3339(dueMs), want);
  });
}

test('a CronJob gets an InvalidSchedule event if its schedule matches no date', async (t) => {
  const { events, stop } = await start({ schedule: '0 0 31 2 *' });
  t.after(stop);
  assert.deepEqual([events[0]?.type, events[0]?.reason], ['Warning', 'InvalidSchedule']);
});

for (const [field, edit] of Object.entries({ schedule: '0 1 * * *', timeZone: 'Asia/Tokyo' })) {
  test(`editing the ${field} starts no Job for a time that has already passed`, async (t) => {
    const harness = await start({ schedule: '0 10 * * *', timeZone: 'UTC' });
    t.after(harness.stop);
    await harness.pass(120 * MINUTE_MS);
    harness.client.mutate(CronJob, 'default/tick', ({ spec }) => Object.assign(spec, { [field]: edit }));
    await harness.quiet();
    await harness.pass(22 * 60 * MINUTE_MS);
    assert.deepEqual(names(harness), []);
    await harness.pass(61 * MINUTE_MS);
    assert.equal(names(harness).length, 1);
  });
}

test('the history keeps the Job that started last, even if it was created first', async (t) => {
  const harness = await start({ successfulJobsHistoryLimit: 1 });
  t.after(harness.stop);
  await harness.pass(2 * MINUTE_MS + 1_000);
  const created = names(harness);
  for (const [index, name] of created.entries())
    harness.client.mutate(Job, `default/${name}`, (job) => {
      const startTime = rfc3339(harness.clock.now() - index * 1_000);
      job.status = { startTime, conditions: [{ type: 'Complete', status: 'True' }] };
    });
  await harness.quiet();
  assert.deepEqual(names(harness), [created[0]]);
});
