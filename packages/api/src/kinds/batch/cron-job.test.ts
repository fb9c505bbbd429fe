import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems, template } from '../../testing/problems.ts';

const CRON_JOBS: Place = ['batch', 'cronjobs'];

const cronJob = (job: object, spec: object = {}) => ({
  spec: {
    schedule: '@daily',
    jobTemplate: { spec: { template: template({ restartPolicy: 'Never' }), ...job } },
    ...spec,
  },
});

test("TZ= in a CronJob's schedule is rejected, unless the stored schedule already uses it", () => {
  const cron = (schedule: string, timeZone?: string) => ({
    spec: { schedule, timeZone, jobTemplate: { spec: { template: template({ restartPolicy: 'Never' }) } } },
  });
  const old = cron('TZ=UTC 0 * * * *');
  assert.match(
    problems(CRON_JOBS, old),
    /^spec\.schedule: .*cannot use TZ or CRON_TZ in schedule, use timeZone/,
  );
  assert.equal(problems(CRON_JOBS, cron('TZ=UTC 5 * * * *'), old), '');
  assert.match(
    problems(CRON_JOBS, cron('TZ=UTC 5 * * * *', 'UTC'), old),
    /cannot use both timeZone field and TZ/,
  );
});

test('a CronJob needs indexed completion for a limit per index', () => {
  assert.match(
    problems(CRON_JOBS, cronJob({ backoffLimitPerIndex: 1 })),
    /backoffLimitPerIndex: .*requires indexed/,
  );
});

test('a stored CronJob with that mistake can be updated', () => {
  assert.equal(
    problems(
      CRON_JOBS,
      cronJob({ backoffLimitPerIndex: 1 }, { suspend: true }),
      cronJob({ backoffLimitPerIndex: 1 }),
    ),
    '',
  );
});

test('a time zone may be an alias of UTC', () => {
  assert.equal(problems(CRON_JOBS, cronJob({}, { timeZone: 'Etc/Zulu' })), '');
});
