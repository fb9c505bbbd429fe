import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Answer, decode, encode, type Packet } from 'dns-packet';
import { AnswerCache } from './answer-cache.ts';

const query = (name: string, id: number) =>
  encode({ type: 'query', id, questions: [{ type: 'A', name, class: 'IN' }] });
const response = (answers: Answer[], more: Partial<Packet> = {}) =>
  encode({ type: 'response', id: 1, questions: [{ type: 'A', name: 'example.org' }], answers, ...more });
const address = (ttl: number): Answer => ({ type: 'A', name: 'example.org', ttl, data: '192.0.2.1' });

test("a DNS answer is cached for its TTL, and is returned with each query's own ID and letter case", () => {
  const cache = new AnswerCache();
  cache.set('k', response([address(20), address(8)]), 0, 30);
  const kept = cache.get('k', query('Example.ORG', 77), 5000);
  assert.ok(kept);
  const { id, questions, answers } = decode(Buffer.from(kept));
  assert.deepEqual([id, questions?.[0]?.name], [77, 'Example.ORG']);
  assert.deepEqual(
    answers?.map((answer) => ('ttl' in answer ? answer.ttl : undefined)),
    [15, 3],
  );
  assert.equal(cache.get('k', query('example.org', 1), 8000), undefined);
  cache.set('k', response([address(600)]), 0, 30);
  assert.equal(cache.get('k', query('example.org', 1), 30_000), undefined);
});

test('a negative answer is cached for the time in its SOA record, and an answer without a TTL is not cached', () => {
  const cache = new AnswerCache();
  const data = { mname: 'ns', rname: 'host', serial: 1, refresh: 1, retry: 1, expire: 1, minimum: 4 };
  const soa: Answer = { type: 'SOA', name: 'org', ttl: 900, data };
  cache.set('no', response([], { flags: 3, authorities: [soa] }), 0, 30);
  assert.ok(cache.get('no', query('example.org', 1), 3000));
  assert.equal(cache.get('no', query('example.org', 1), 4000), undefined);
  const failure = response([], { flags: 2 });
  const notKept = [response([], { flags: 3 }), response([address(0)]), failure, failure.subarray(0, 9)];
  for (const message of notKept) cache.set('x', message, 0, 30);
  assert.equal(cache.size, 0);
});
