/** Sends bytes through the server to an upstream server, and checks what arrives on each side. */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test, type TestContext } from 'node:test';
import { seededRandom, silentLogger } from '@kubelab/component-base';
import { decode, encode, type OptAnswer } from 'dns-packet';
import { encodeReply } from './core/fit.ts';
import { answer, type Query } from './core/query.ts';
import { readSections } from './core/records.ts';
import { DnsServer } from './testing/dns-server.ts';

const [A, CNAME, SOA, PTR, HINFO, MX, TXT, AFSDB, SRV, NAPTR, SSHFP, CAA] = [
  1, 5, 6, 12, 13, 15, 16, 18, 33, 35, 44, 257,
];
/** A pointer to the name in the question. */
const ASKED = Buffer.of(0xc0, 12);

const short = (...values: number[]) => Buffer.from(values.flatMap((value) => [value >> 8, value & 255]));
const strings = (...texts: string[]) =>
  Buffer.from(texts.map((text) => String.fromCharCode(text.length) + text).join(''), 'latin1');
const name = (...labels: string[]) => strings(...labels, '');
const record = (owner: Buffer, type: number, ...data: Buffer[]) =>
  Buffer.concat([owner, short(type, 1, 0, 20, Buffer.concat(data).length), ...data]);
const question = (asked: Buffer, type: number) =>
  Buffer.concat([short(7, 0x100, 1, 0, 0, 0), asked, short(type, 1)]);
/** Answers a query that has no additional records. */
const response = (query: Buffer, ...records: Buffer[]) =>
  Buffer.concat([
    query.subarray(0, 2),
    short(0x8180, 1, records.length, 0, 0),
    query.subarray(12),
    ...records,
  ]);

/** Starts the server with one upstream server, which sends nothing if `respond` returns undefined. */
async function start(t: TestContext, respond: (query: Buffer, count: number) => Buffer | undefined) {
  const asked: Buffer[] = [];
  const upstream = createSocket('udp4', (query, { address, port }) => {
    const message = respond(query, asked.push(query));
    if (message !== undefined) upstream.send(message, port, address);
  });
  await once(upstream.bind(0, '127.0.0.1'), 'listening');
  const server = new DnsServer({
    address: '127.0.0.1',
    port: 0,
    view: { service: () => undefined, slices: () => [], hasNamespace: () => true },
    respond: { domain: 'cluster.local', ttl: 5, reverse: () => undefined },
    upstream: [`127.0.0.1:${upstream.address().port}`],
    log: silentLogger,
  });
  await server.start();
  const client = createSocket('udp4');
  t.after(() => {
    server.stop();
    for (const socket of [upstream, client]) socket.close();
  });

  async function ask(query: Buffer): Promise<Buffer> {
    client.send(query, server.port, '127.0.0.1');
    return (await once(client, 'message', { signal: AbortSignal.timeout(20_000) }))[0] as Buffer;
  }
  return { ask, asked };
}

const address = (query: Buffer) => response(query, record(ASKED, A, Buffer.of(192, 0, 2, 1)));
const codeOf = (message: Buffer) => message.readUInt16BE(2) & 0xf;

test('a long chain of CNAMEs reaches a client without EDNS with all its addresses', async (t) => {
  const targets = [1, 2, 3, 4, 5].map((at) => name(String(at).repeat(40), 'cloudapp', 'example', 'net'));
  const owners = [name('login', 'test'), ...targets];
  const { ask } = await start(t, (query) =>
    response(
      query,
      ...targets.map((target, at) => record(owners[at] ?? ASKED, CNAME, target)),
      ...[1, 2, 3].map((last) => record(owners[5] ?? ASKED, A, Buffer.of(192, 0, 2, last))),
    ),
  );
  const message = await ask(question(name('login', 'test'), A));
  const { answers = [], flag_tc } = decode(message);
  assert.deepEqual(
    [flag_tc, answers.map(({ type }) => type).join()],
    [false, 'CNAME,CNAME,CNAME,CNAME,CNAME,A,A,A'],
  );
  assert.ok(message.length < 400, `${message.length} bytes`);
});

const ODD = strings('My.Printer \\046 \xff\0');
const RECORDS: Readonly<Record<string, readonly [type: number, ...data: Buffer[]]>> = {
  'a PTR target with a dot and other bytes in a label': [PTR, ODD, ASKED],
  'a compressed MX target': [MX, short(10), strings('mail'), ASKED],
  'an SOA record with a dot in its mailbox': [SOA, ASKED, strings('first.last'), ASKED, Buffer.alloc(20, 1)],
  'an SRV target with a dot in a label': [SRV, short(1, 2, 631), ODD, name('other')],
  'a NAPTR record': [NAPTR, short(1, 2), strings('u', 'sip', '\xe9'), name('other')],
  'texts that are not UTF-8': [HINFO, strings('\xff', '\xfe')],
  'a CAA value that is not UTF-8': [CAA, Buffer.of(0), strings('issue'), Buffer.of(0xff)],
  'an empty string in a TXT record': [TXT, strings('', 'a')],
  'an unknown type of fingerprint': [SSHFP, Buffer.of(4, 9, 1, 2, 3)],
  'an unknown type whose data looks like a pointer': [65_280, ASKED],
};

for (const [title, [type, ...data]] of Object.entries(RECORDS))
  test(`forwarding and caching keep ${title}`, async (t) => {
    const respond = (query: Buffer) => response(query, record(ASKED, type, ...data));
    const { ask, asked } = await start(t, respond);
    const query = question(name('a', 'test'), type);
    assert.deepEqual(await ask(query), respond(query));
    // The cache sets a flag in the header, and may lower the TTL.
    const dataAt = query.length + 10;
    assert.deepEqual((await ask(query)).subarray(dataAt), respond(query).subarray(dataAt));
    assert.equal(asked.length, 1);
  });

test('a compressed name is written in full in the data of a type that RFC 1035 does not define', async (t) => {
  const { ask } = await start(t, (query) => response(query, record(ASKED, AFSDB, short(1), ASKED)));
  const query = question(name('a', 'test'), AFSDB);
  assert.deepEqual(await ask(query), response(query, record(ASKED, AFSDB, short(1), name('a', 'test'))));
});

test('a question with a dot in a label is forwarded as it is, and has its own entry in the cache', async (t) => {
  const { ask, asked } = await start(t, address);
  const queries = [
    name('a.b', 'test'),
    name('a', 'b', 'test'),
    name('a\\046b', 'test'),
    name('\xff.', 'test'),
  ].map((each) => question(each, A));
  for (const query of queries) assert.deepEqual(await ask(query), address(query));
  assert.deepEqual(
    asked.map((query) => query.subarray(2)),
    queries.map((query) => query.subarray(2)),
  );
});

test('an upstream server without EDNS answers clients with and without it', async (t) => {
  const { ask, asked } = await start(t, (query) =>
    query.readUInt16BE(10) === 0
      ? address(query)
      : Buffer.concat([query.subarray(0, 2), short(0x8101, 0, 0, 0, 0)]),
  );
  assert.equal(decode(await ask(question(name('a', 'test'), A))).answers?.length, 1);
  assert.equal(asked.length, 1);

  const additionals = [{ type: 'OPT', name: '.' } as OptAnswer];
  const query = encode({ questions: [{ type: 'A', name: 'b.test' }], additionals });
  assert.equal(decode(await ask(query)).answers?.length, 1);
});

test('a query whose packet is lost is sent again', async (t) => {
  const { ask } = await start(t, (query, count) => (count === 1 ? undefined : address(query)));
  const query = question(name('a', 'test'), A);
  assert.deepEqual(await ask(query), address(query));
});

test('an upstream server that stays silent gets three attempts, and then one for each query until it answers', async (t) => {
  const { ask, asked } = await start(t, (query, count) =>
    [5, 7].includes(count) ? address(query) : undefined,
  );
  const outcomes = [];
  for (const label of ['a', 'b', 'c', 'd'])
    outcomes.push([codeOf(await ask(question(name(label, 'test'), A))), asked.length]);
  assert.deepEqual(outcomes, [[2, 3], [2, 4], [0, 5], [0, 7]]); // biome-ignore format: a table
});

test('a damaged response is either rejected, or encoded again with the same records', () => {
  const random = seededRandom(1);
  const query = question(name('a', 'test'), A);
  const valid = response(
    query,
    ...Object.values(RECORDS).map(([type, ...data]) => record(ASKED, type, ...data)),
  );
  const asked = { packet: decode(query), transport: 'tcp' } as unknown as Query;
  let accepted = 0;
  for (let round = 0; round < 3000; round++) {
    const message = Buffer.from(valid);
    for (let left = 1 + random.int(3); left > 0; left--)
      message[random.int(message.length)] = random.int(256);
    let sections: ReturnType<typeof readSections>;
    try {
      sections = readSections(message);
    } catch {
      // The forward plugin answers with SERVFAIL.
      continue;
    }
    accepted++;
    assert.deepEqual(readSections(Buffer.from(encodeReply(asked, answer([], sections)))), sections);
  }
  assert.ok(accepted > 500 && accepted < 3000, `${accepted} accepted`);
});
