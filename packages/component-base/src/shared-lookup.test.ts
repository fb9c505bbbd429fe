import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameToAsk, sharedLookup } from './shared-lookup.ts';

test('concurrent DNS lookups of a host are coalesced into one, and the result is not cached', () => {
  const asked: string[] = [];
  const answers: (() => void)[] = [];
  const lookup = sharedLookup((hostname, _options, callback) => {
    asked.push(hostname);
    answers.push(() => callback(null, `10.0.0.${asked.length}`, 4));
  });
  const found: unknown[] = [];
  const ask = (hostname: string, family?: number) =>
    lookup(hostname, family === undefined ? {} : { family }, (_error, address) => found.push(address));
  for (let i = 0; i < 5; i++) ask('stopped');
  ask('running');
  ask('running', 6);
  assert.deepEqual(asked, ['stopped', 'running', 'running']);
  answers[1]?.();
  assert.deepEqual(found, ['10.0.0.3']);
  answers[0]?.();
  assert.equal(found.length, 6);
  ask('stopped');
  assert.equal(asked.length, 4);
});

test("a member's name is absolute only in a Docker container, so that no search domain is appended to it", () => {
  const ask = (name: string, server: string, hosts = '') =>
    nameToAsk(name, (path) => (path === '/etc/hosts' ? hosts : `search example.org\nnameserver ${server}\n`));
  assert.equal(ask('apiserver-1', '127.0.0.11'), 'apiserver-1.');
  assert.equal(ask('proxy', '127.0.0.11'), 'proxy');
  assert.equal(ask('etcd-1', '127.0.0.11', '172.18.0.2\tetcd-1\n'), 'etcd-1');
  assert.equal(ask('etcd-1', '192.0.2.1'), 'etcd-1');
});
