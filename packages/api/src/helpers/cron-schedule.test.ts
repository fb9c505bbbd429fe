import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseCron } from './cron-schedule.ts';

const cases: readonly (readonly [
  what: string,
  schedule: string,
  zone: string,
  after: string,
  want: readonly string[],
])[] = [
  [
    'a start value with a step runs to the maximum',
    '0/20 * * * *',
    'Etc/UTC',
    '2026-01-01T10:50:00Z',
    ['2026-01-01T11:00:00Z', '2026-01-01T11:20:00Z', '2026-01-01T11:40:00Z', '2026-01-01T12:00:00Z'],
  ],
  [
    '@every counts from the previous time',
    '@every 1h30m',
    'Etc/UTC',
    '2026-01-01T10:50:07Z',
    ['2026-01-01T12:20:07Z', '2026-01-01T13:50:07Z'],
  ],
  [
    'a day of the month or of the week',
    '0 0 13 * fri',
    'Etc/UTC',
    '2026-02-07T00:00:00Z',
    ['2026-02-13T00:00:00Z', '2026-02-20T00:00:00Z'],
  ],
  ['a rare day', '0 0 29 2 *', 'Etc/UTC', '2026-01-01T00:00:00Z', ['2028-02-29T00:00:00Z']],
  [
    'an hour skipped by daylight saving time has no runs',
    '30 2 * * *',
    'Europe/Berlin',
    '2026-03-28T00:00:00Z',
    ['2026-03-28T01:30:00Z', '2026-03-30T00:30:00Z'],
  ],
  [
    'an hour repeated by daylight saving time runs twice',
    '30 2 * * *',
    'Europe/Berlin',
    '2026-10-24T12:00:00Z',
    ['2026-10-25T00:30:00Z', '2026-10-25T01:30:00Z', '2026-10-26T01:30:00Z'],
  ],
  [
    'midnight in a zone behind UTC',
    '@daily',
    'America/New_York',
    '2026-01-01T04:00:00Z',
    ['2026-01-01T05:00:00Z', '2026-01-02T05:00:00Z'],
  ],
  [
    'a zone with a half-hour offset',
    '0 9 * * *',
    'Asia/Kolkata',
    '2026-01-01T00:00:00Z',
    ['2026-01-01T03:30:00Z'],
  ],
];
for (const [what, text, zone, after, want] of cases) {
  test(`schedule times: ${what}`, () => {
    const schedule = parseCron(text, zone);
    let ms = Date.parse(after);
    for (const time of want) {
      ms = schedule.next(ms) ?? 0;
      assert.equal(new Date(ms).toISOString(), time.replace('Z', '.000Z'));
    }
  });
}

test('a schedule for an impossible date has no next time', () => {
  assert.equal(parseCron('0 0 31 2 *').next(0), undefined);
});
