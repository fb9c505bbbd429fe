import assert from 'node:assert/strict';
import { test } from 'node:test';
import { zoneOffsets } from './time-zone.ts';

for (const [zone, time, seconds] of [
  ['', '2024-07-01', 0],
  ['Europe/London', '2024-01-01', 0],
  ['Europe/Berlin', '2024-03-31T00:59:59Z', 3600],
  ['Europe/Berlin', '2024-03-31T01:00:00Z', 7200],
  ['Asia/Kathmandu', '2024-07-01', 20_700],
  ['America/St_Johns', '2024-01-01', -12_600],
  ['Africa/Monrovia', '1970-01-01', -2670],
] as const) {
  test(`the zone "${zone}" is ${seconds} s ahead of UTC at ${time}`, () => {
    assert.equal(zoneOffsets(zone)(Date.parse(time)), seconds * 1000);
  });
}

test('an unknown time zone is rejected', () => {
  assert.throws(() => zoneOffsets('Mars/Olympus'), RangeError);
});
