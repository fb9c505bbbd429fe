import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { after, before, suite, test } from 'node:test';
import type { Service } from '@kubelab/api';
import { silentLogger } from '@kubelab/component-base';
import { decode, encode, type OptAnswer, type Packet } from 'dns-packet';
import { FrameReader, frame } from './frames.ts';
import { DnsServer } from './testing/dns-server.ts';

const web: Service = {
  metadata: {
    name: 'web',
    namespace: 'default',
    uid: 'u',
    resourceVersion: '1',
    creationTimestamp: '2026-01-01T00:00:00Z',
  },
  spec: { clusterIP: '10.96.0.7', type: 'ClusterIP', ports: [{ name: 'http', port: 80, protocol: 'TCP' }] },
};
const alias: Service = {
  ...web,
  spec: { type: 'ExternalName', externalName: 'web.default.svc.cluster.local' },
};
const aliasOf = (name: string, externalName: string): Service => ({
  metadata: { ...web.metadata, name },
  spec: { type: 'ExternalName', externalName },
});
const big: Service = { metadata: { ...web.metadata, name: 'big' }, spec: { ...web.spec, clusterIP: 'None' } };

suite('DNS server', () => {
  const known: Record<string, Service> = {
    web,
    alias,
    big,
    self: aliasOf('self', 'self.default.svc.cluster.local'),
    ping: aliasOf('ping', 'pong.default.svc.cluster.local'),
    pong: aliasOf('pong', 'ping.default.svc.cluster.local'),
    twice: aliasOf('twice', 'alias.default.svc.cluster.local'),
  };
  const server = new DnsServer({
    address: '127.0.0.1',
    port: 0,
    view: {
      service: (_, name) => known[name],
      slices: (_, name) =>
        name !== 'big'
          ? []
          : [
              {
                metadata: web.metadata,
                addressType: 'IPv4',
                endpoints: Array.from({ length: 100 }, (_each, i) => ({ addresses: [`10.244.0.${i}`] })),
              },
            ],
      hasNamespace: () => true,
    },
    respond: {
      domain: 'cluster.local',
      ttl: 5,
      reverse: (address) => (address === '10.96.0.7' ? 'web.default.svc.cluster.local' : undefined),
    },
    upstream: [],
    log: silentLogger,
  });
  const resolver = new Resolver({ timeout: 1000, tries: 1 });
  before(async () => {
    await server.start();
    resolver.setServers([`127.0.0.1:${server.port}`]);
  });
  after(() => server.stop());

  test('the server answers A, SRV and PTR queries for a Service', async () => {
    assert.deepEqual(await resolver.resolve4('web.default.svc.cluster.local'), ['10.96.0.7']);
    assert.equal((await resolver.resolveSrv('_http._tcp.web.default.svc.cluster.local'))[0]?.port, 80);
    assert.deepEqual(await resolver.reverse('10.96.0.7'), ['web.default.svc.cluster.local']);
  });

  test('unknown cluster names get NXDOMAIN; external names get SERVFAIL without an upstream', async () => {
    await assert.rejects(resolver.resolve4('nope.default.svc.cluster.local'), { code: 'ENOTFOUND' });
    await assert.rejects(resolver.resolve4('example.org'), { code: 'ESERVFAIL' });
    await assert.rejects(resolver.resolve6('web.default.svc.cluster.local'), { code: 'ENODATA' });
  });

  test('an ExternalName answer includes the addresses of its target', async () => {
    assert.deepEqual(await resolver.resolve4('alias.default.svc.cluster.local'), ['10.96.0.7']);
  });

  const askByUdp = (bytes: Uint8Array) =>
    new Promise<Buffer>((resolve) => {
      const socket = createSocket('udp4', (message) => {
        socket.close();
        resolve(message);
      });
      socket.send(bytes, server.port, '127.0.0.1');
    });
  const questionFor = (name: string): Packet => ({
    type: 'query',
    id: 7,
    questions: [{ type: 'A', name: `${name}.default.svc.cluster.local` }],
  });

  test('ExternalNames that form a cycle get an answer without addresses', async () => {
    for (const name of ['self', 'ping']) {
      const answer = decode(await askByUdp(encode(questionFor(name))));
      assert.ok(
        (answer.answers ?? []).every(({ type }) => type === 'CNAME'),
        name,
      );
    }
    assert.deepEqual(await resolver.resolve4('twice.default.svc.cluster.local'), ['10.96.0.7']);
  });

  test('an answer that is too long for a UDP datagram is truncated and has the TC flag set', async () => {
    const answer = decode(await askByUdp(encode(questionFor('big'))));
    assert.equal(answer.flag_tc, true);
    assert.ok((answer.answers?.length ?? 0) >= 25, `${answer.answers?.length} addresses`);
    assert.equal(answer.answers?.[20]?.name, 'big.default.svc.cluster.local');
  });

  test('an EDNS query gets an EDNS answer, which may be as large as the payload size that the query advertises', async () => {
    const additionals: OptAnswer[] = [
      {
        type: 'OPT',
        name: '.',
        udpPayloadSize: 4096,
        extendedRcode: 0,
        ednsVersion: 0,
        flags: 0,
        flag_do: false,
        options: [],
      },
    ];
    const answer = decode(await askByUdp(encode({ ...questionFor('big'), additionals })));
    assert.equal(answer.answers?.length, 100);
    assert.equal(answer.additionals?.at(-1)?.type, 'OPT');
  });

  test('an unparsable query gets FORMERR', async () => {
    const broken = encode(questionFor('web')).subarray(0, 20);
    const answer = decode(await askByUdp(broken));
    assert.equal(answer.id, 7);
    assert.equal((answer.flags ?? 0) & 0xf, 1);
  });

  test('a large answer is truncated over UDP and complete over TCP', async () => {
    const query = encode({
      type: 'query',
      id: 7,
      questions: [{ type: 'A', name: 'big.default.svc.cluster.local' }],
    });
    const datagram = await new Promise<Buffer>((resolve) => {
      const socket = createSocket('udp4', (message) => {
        socket.close();
        resolve(message);
      });
      socket.send(query, server.port, '127.0.0.1');
    });
    assert.equal(decode(datagram).flag_tc, true);
    const whole = await new Promise<Uint8Array>((resolve) => {
      const reader = new FrameReader();
      const socket = connect(server.port, '127.0.0.1', () => socket.write(frame(query)));
      socket.on('data', (data: Buffer) => {
        for (const message of reader.push(data)) {
          socket.destroy();
          resolve(message);
        }
      });
    });
    assert.equal(decode(Buffer.from(whole)).answers?.length, 100);
  });

  test('the server ignores garbage and keeps running', async () => {
    const socket = createSocket('udp4');
    for (const bytes of ['', '\0', 'x'.repeat(600)]) socket.send(bytes, server.port, '127.0.0.1');
    await new Promise<void>((resolve) => socket.close(resolve));
    assert.deepEqual(await resolver.resolve4('web.default.svc.cluster.local'), ['10.96.0.7']);
  });
});

const plainServer = () =>
  new DnsServer({
    address: '127.0.0.1',
    port: 0,
    view: { service: () => web, slices: () => [], hasNamespace: () => true },
    respond: { domain: 'cluster.local', ttl: 5, reverse: () => undefined },
    upstream: [],
    log: silentLogger,
  });

test('a DnsServer accepts a plain list of upstream servers', async (t) => {
  const server = plainServer();
  await server.start();
  t.after(() => server.stop());
  const resolver = new Resolver({ timeout: 5000, tries: 1 });
  resolver.setServers([`127.0.0.1:${server.port}`]);
  assert.deepEqual(await resolver.resolve4('web.default.svc.cluster.local'), ['10.96.0.7']);
});

test('with port 0, the server finds a port that is free for both TCP and UDP', async (t) => {
  // Occupy many ports, so that the server sometimes picks a port that is free for TCP but in use for UDP, and
  // has to retry.
  for (let count = 0; count < 400; count++) {
    const tcp = createServer().listen(0, '127.0.0.1');
    const udp = createSocket('udp4').bind(0, '127.0.0.1');
    t.after(() => [tcp, udp].map((socket) => socket.close()));
    await Promise.all([once(tcp, 'listening'), once(udp, 'listening')]);
  }
  for (let count = 0; count < 400; count++) {
    const server = plainServer();
    await assert.doesNotReject(server.start().finally(() => server.stop()));
  }
});
