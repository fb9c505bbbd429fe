import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const RANGES: Place = ['', 'limitranges'];

const limit = (own: object) => ({ spec: { limits: [{ type: 'Container', ...own }] } });

test('a valid LimitRange is accepted', () => {
  assert.equal(
    problems(RANGES, limit({ min: { cpu: '1' }, max: { cpu: '4' }, maxLimitRequestRatio: { cpu: '2' } })),
    '',
  );
});

test('an invalid LimitRange is rejected with the reason', () => {
  assert.match(
    problems(RANGES, limit({ min: { cpu: '1' }, max: { cpu: '2' }, maxLimitRequestRatio: { cpu: '3' } })),
    /greater than max\/min = 2\.0/,
  );
  assert.match(
    problems(
      RANGES,
      limit({ default: { 'example.com/gpu': '2' }, defaultRequest: { 'example.com/gpu': '1' } }),
    ),
    /must equal to/,
  );
});
