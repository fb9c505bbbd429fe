import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FakeClock } from '@kubelab/component-base/testing';
import { decode, encode, type Packet } from 'dns-packet';
import { parseCorefile } from '@kubelab/api/corefile';
import { Upstream, upstreamServers } from './upstream.ts';

test("only upstream servers that are reachable from the node's network namespace are used", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-dns-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = async (name: string, text: string) => {
    const path = join(folder, name);
    await writeFile(path, text);
    return path;
  };
  const resolved = await file('resolved', 'nameserver 192.0.2.1\nnameserver 192.0.2.2\n');
  const cases: readonly (readonly [string, string, readonly string[]])[] = [
    ["Docker's resolver within a container", 'nameserver 127.0.0.11\noptions ndots:0\n', ['127.0.0.11']],
    ['the systemd-resolved stub', 'nameserver 127.0.0.53\n', ['192.0.2.1', '192.0.2.2']],
    ['a remote server and a loopback one', 'nameserver 127.0.0.1\nnameserver 192.0.2.9\n', ['192.0.2.9']],
  ];
  for (const [title, text, want] of cases) {
    assert.deepEqual(await upstreamServers([await file('resolv.conf', text), resolved]), want, title);
  }
});

test("concurrent identical queries are coalesced into one query to the Corefile's upstream server", async (t) => {
  let questionCount = 0;
  const socket = createSocket('udp4', (message, { address, port }) => {
    questionCount++;
    const { id, questions } = decode(message);
    const answer: Packet = {
      type: 'response',
      id,
      questions,
      answers: [{ type: 'A', name: 'git.corp.example', ttl: 20, data: '192.0.2.1' }],
    };
    socket.send(encode(answer), port, address);
  });
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
  t.after(() => socket.close());
  const clock = new FakeClock();
  const upstream = new Upstream({ servers: [], clock });
  upstream.follow(
    parseCorefile(`.:53 {\n cache\n}\ncorp.example {\n forward . 127.0.0.1:${socket.address().port}\n}`),
  );
  const ask = async (id: number) => {
    const query: Packet = { type: 'query', id, questions: [{ type: 'A', name: 'git.corp.example' }] };
    const answer = await upstream.ask(query, encode(query), 'udp');
    return answer === undefined ? undefined : decode(Buffer.from(answer)).id;
  };
  const ids = Array.from({ length: 50 }, (_, i) => i + 1);
  assert.deepEqual(await Promise.all(ids.map(ask)), ids);
  assert.equal(await ask(99), 99);
  assert.equal(questionCount, 1);
  await clock.advance(21_000);
  await ask(100);
  assert.equal(questionCount, 2);
});
