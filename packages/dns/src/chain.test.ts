import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { EndpointSlice, Service } from '@kubelab/api';
import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { checkCorefile } from '@kubelab/api/corefile-check';
import { Metrics, seededRandom, silentLogger } from '@kubelab/component-base';
import { gatewayIn } from '@kubelab/component-base/host-address';
import { FakeClock, metricValue } from '@kubelab/component-base/testing';
import { DNSSEC_OK, decode, encode, type OptAnswer, type Packet } from 'dns-packet';
import { buildChains } from './chain.ts';
import { encodeReply } from './core/fit.ts';
import { codeName, type Query } from './core/query.ts';
import { serverBlocks } from './core/server-blocks.ts';
import { filesOf } from './files.ts';
import type { Cluster } from './view.ts';

const SVC = 'default.svc.cluster.local';
const KUBERNETES = 'kubernetes cluster.local in-addr.arpa';
const metadata = (name: string) => ({
  name,
  namespace: 'default',
  uid: name,
  resourceVersion: '1',
  creationTimestamp: '',
});
const SPECS: Readonly<Record<string, Service['spec']>> = {
  web: { clusterIP: '10.96.0.7', ports: [{ name: 'http', port: 80 }] },
  db: { clusterIP: 'None' },
  large: { clusterIP: 'None' },
  laptop: { type: 'ExternalName', externalName: 'host.docker.internal' },
  alias: { type: 'ExternalName', externalName: 'db.corp.test' },
};
const slice = (count: number): EndpointSlice => ({
  metadata: metadata('slice'),
  addressType: 'IPv4',
  ports: [{ port: 5432 }],
  endpoints: Array.from({ length: count }, (_, at) => ({ addresses: [`10.244.${at >> 8}.${at & 255}`] })),
});
const cluster: Cluster = {
  service: (_, name) => SPECS[name] && { metadata: metadata(name), spec: SPECS[name] },
  slices: (_, name) => [slice(name === 'db' ? 3 : 1000)],
  hasNamespace: (name) => name === 'default',
  reverse: () => [],
  hasSynced: () => true,
  watchPods: () => Promise.resolve((_, address) => address === '10.244.0.1'),
};

const ZONE = `$TTL 60
@ SOA ns admin 1 2h 1h 2w 30
  NS ns
  MX 10 ns
ns A 192.0.2.1
*.apps A 192.0.2.2
db.eu.apps A 192.0.2.3
web CNAME web.${SVC}.
ring CNAME ring
sub NS ns
@ CAA 0 issue ca.test`;
const FILES = new Map([
  ['/db.zone', ZONE],
  ['/no-soa', '@ A 192.0.2.1'],
]);

/** Loads a Corefile, or only the plugins of its one server block. */
async function serve(text: string) {
  const [clock, metrics, lines] = [new FakeClock(), new Metrics(), [] as string[]];
  const record = (line: string) => void lines.push(line);
  const { blocks } = checkCorefile(text.startsWith('.') ? text : `. {\n${text}\n}`, 'Corefile', () => true);
  const chains = await buildChains(serverBlocks(blocks), {
    clock,
    metrics,
    random: seededRandom(1),
    log: { ...silentLogger, info: record, warn: record, error: record },
    cluster: () => Promise.resolve(cluster),
    serversIn: () => Promise.resolve([]),
    onLoop: record,
    onNotice: record,
    files: filesOf(FILES),
    gateway: () => Promise.resolve('10.89.3.1'),
  });
  async function exchange(
    name: string,
    type = 'A',
    more: Packet = {},
    transport: Query['transport'] = 'udp',
  ) {
    const packet = decode(encode({ id: 7, questions: [{ name, type: type as 'A' }], ...more }));
    const client = { address: '10.244.1.5', port: 4000 };
    const query = { packet, bytes: encode(packet).length, name, type, transport, client, port: 53, depth: 0 };
    return decode(Buffer.from(encodeReply(query, await chains.resolve(query))));
  }
  /** Returns the answers as `NAME TTL DATA`, or the response code if there are none. */
  async function ask(name: string, type = 'A'): Promise<string> {
    const { answers = [], flags = 0 } = await exchange(name, type);
    const texts = answers.map((each) =>
      each.type === 'OPT'
        ? ''
        : `${each.name} ${each.ttl} ${typeof each.data === 'string' ? each.data : JSON.stringify(each.data)}`,
    );
    return texts.join(', ') || codeName(flags & 0xf);
  }
  return { ask, exchange, clock, metrics, lines };
}

/** Starts a DNS server that answers every query with one address, whose TTL is 300 s. */
async function upstream(t: TestContext, data = '192.0.2.1') {
  const asked: Packet[] = [];
  const socket = createSocket('udp4', (message, { address, port }) => {
    const { id, questions = [], additionals } = decode(message);
    asked.push({ questions, additionals });
    const answers = [{ type: 'A' as const, name: questions[0]?.name ?? '', ttl: 300, data }];
    socket.send(encode({ type: 'response', id, questions, answers, additionals }), port, address);
  });
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  t.after(() => socket.close());
  return { asked, address: `127.0.0.1:${socket.address().port}` };
}

test("kubeadm's Corefile gives a TTL of 30 s, and a different first address for a headless Service", async () => {
  const { ask, clock } = await serve(defaultCorefile('cluster.local'));
  const firsts = new Set<string | undefined>();
  for (let count = 0; count < 30; count++) firsts.add((await ask(`db.${SVC}`)).split(', ')[0]);
  assert.equal(firsts.size, 3);
  await clock.advance(10);
  assert.equal(await ask(`web.${SVC}`), `web.${SVC} 30 10.96.0.7`);
});

test('the plugins run in a fixed order, and an ExternalName can point to a hosts entry', async () => {
  const { ask } = await serve(
    `${KUBERNETES}\nhosts {\n192.0.2.6 db.corp.test web.${SVC}\nttl 60\nfallthrough\n}`,
  );
  assert.equal(await ask(`web.${SVC}`), `web.${SVC} 60 192.0.2.6`);
  assert.equal(await ask(`alias.${SVC}`), `alias.${SVC} 5 db.corp.test, db.corp.test 60 192.0.2.6`);
  assert.match(await ask('6.2.0.192.in-addr.arpa', 'PTR'), / 60 db\.corp\.test, /);
});

test('hosts obeys its zones and no_reverse, and reads its file again', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-dns-'));
  t.after(() => rm(folder, { recursive: true }));
  const path = join(folder, 'hosts');
  await writeFile(path, '\uFEFF192.0.2.1 a.test a.example # b.test\r\n');
  const { ask, clock } = await serve(
    `hosts ${path} test {\nno_reverse\n}\ntemplate ANY ANY example arpa {\nrcode NXDOMAIN\n}`,
  );
  assert.deepEqual(
    [await ask('a.test'), await ask('b.test'), await ask('a.example')],
    ['a.test 3600 192.0.2.1', 'SERVFAIL', 'NXDOMAIN'],
  );
  await writeFile(path, '192.0.2.2 b.test');
  await clock.advance(5000);
  assert.equal(await ask('b.test'), 'b.test 3600 192.0.2.2');
  assert.equal(
    await (await serve('hosts {\n192.0.2.1 a.test\nno_reverse\n}')).ask('1.2.0.192.in-addr.arpa', 'PTR'),
    'SERVFAIL',
  );
});

test('file serves a zone, with wildcards, aliases and delegations', async () => {
  const { ask, exchange, lines } = await serve(`${KUBERNETES}\nfile /db.zone zone.test`);
  for (const [name, expected] of Object.entries({
    NS: 'NS.zone.test 60 192.0.2.1',
    'a.b.apps': 'a.b.apps.zone.test 60 192.0.2.2',
    'eu.apps': 'NOERROR',
    'a.eu.apps': 'NXDOMAIN',
    missing: 'NXDOMAIN',
    web: `web.zone.test 60 web.${SVC}, web.${SVC} 5 10.96.0.7`,
  }))
    assert.equal(await ask(`${name}.zone.test`), expected);

  const sections = async (name: string, type: string) => {
    const { flags = 0, answers, authorities, additionals } = await exchange(name, type);
    const types = [answers, authorities, additionals].map((records) =>
      records?.map((each) => each.type).join(),
    );
    return [codeName(flags & 0xf), ...types].join('|');
  };
  assert.equal(await sections('zone.test', 'MX'), 'NOERROR|MX|NS|A');
  assert.equal(await sections('ns.zone.test', 'AAAA'), 'NOERROR||SOA|');
  assert.equal(await sections('a.sub.zone.test', 'A'), 'NOERROR||NS|A');
  assert.match(await sections('ring.zone.test', 'A'), /^SERVFAIL/);
  assert.match(lines.join(), /^in \/db\.zone, the record type of .*CAA/);
});

test('file can fall through, and needs a SOA record; a missing file is reported', async () => {
  const other = 'file /db.zone cluster.local test {\nfallthrough a.test\n}';
  const { ask, lines } = await serve(`${other}\nfile /gone example\nhosts /no/hosts {\nfallthrough\n}`);
  assert.deepEqual(
    [await ask('a.test'), await ask('b.test'), await ask('a.example')],
    ['SERVFAIL', 'NXDOMAIN', 'SERVFAIL'],
  );
  assert.deepEqual(lines.slice(-2), [
    'the zone file /gone does not exist',
    'the file /no/hosts of hosts does not exist',
  ]);
  await assert.rejects(
    serve('file /no-soa a.test'),
    /plugin\/file: file "\/no-soa" has no SOA record for origin a.test.$/,
  );
});

test("forward reaches the server's own blocks on loopback, and a loop among them ends", async () => {
  for (const [to, port] of [
    ['127.0.0.1', 53],
    ['dns://[::1]:53', 53],
    ['127.0.0.1:5353 127.0.0.1:1', 5353],
  ]) {
    const rule = `rewrite name suffix .shop.test .${SVC} answer auto`;
    const { ask } = await serve(`.:${port} {\n${KUBERNETES}\n}\nshop.test:53 {\n${rule}\nforward . ${to}\n}`);
    assert.equal(await ask('web.shop.test'), 'web.shop.test 5 10.96.0.7');
  }

  const { ask, clock, lines } = await serve('forward . 127.0.0.1\nloop');
  assert.equal(await ask('a.test'), 'SERVFAIL');
  await clock.advance(1000);
  assert.match(lines.join(), /plugin\/loop: Loop/);
});

test('rewrite changes the name in a query, and restores it in the answer if the rule says so', async () => {
  for (const [rule, owner] of [
    [`name web.shop.test web.${SVC}`, 'web.shop.test'],
    [`name suffix .shop.test .${SVC}`, `web.${SVC}`],
    [`name suffix .shop.test .${SVC} answer auto`, 'web.shop.test'],
    [`name substring shop.test ${SVC} answer auto`, 'web.shop.test'],
    [`continue name prefix web.shop web.x\nrewrite name web.x.test web.${SVC}`, 'web.x.test'],
    [
      `stop {\nname regex ([a-z]{1,3})\\.shop\\.test {1}.${SVC}\nanswer name (.*)\\.default\\..* {1}.shop.test\n}`,
      'web.shop.test',
    ],
  ]) {
    const { ask } = await serve(`${KUBERNETES}\nrewrite ${rule}`);
    assert.equal(await ask('web.shop.test'), `${owner} 5 10.96.0.7`, rule);
  }
});

test('template builds records from the match, follows CNAMEs, and falls through only if told to', async () => {
  const { ask } = await serve(`${KUBERNETES}
    template IN A test {
      match ^ip-(?P<a>[[:digit:]]+)-([0-9]+)
      answer "{{ .Name }} 60 IN A 10.0.{{ .Group.a }}.{{ index .Match 2 }}"
      fallthrough
    }
    template IN ANY test {
      match ^www
      answer "{{.Name}} IN CNAME web.${SVC}."
    }`);
  assert.equal(await ask('ip-1-2.test'), 'ip-1-2.test 60 10.0.1.2');
  assert.equal(await ask('www.test'), `www.test 3600 web.${SVC}, web.${SVC} 5 10.96.0.7`);
  assert.deepEqual([await ask('other.test'), await ask('ip-1-999.test')], ['SERVFAIL', 'SERVFAIL']);
});

test('the pods option decides which pod names exist', async () => {
  for (const [mode, count] of [
    ['disabled', 0],
    ['verified', 1],
    ['insecure', 2],
  ] as const) {
    const { ask } = await serve(`${KUBERNETES} {\npods ${mode}\n}`);
    const answers = await Promise.all(
      [1, 2].map((last) => ask(`10-244-0-${last}.default.pod.cluster.local`)),
    );
    assert.equal(answers.filter((each) => each !== 'NXDOMAIN').length, count, mode);
  }
});

test('concurrent queries share one upstream query, and the cache limits and counts down the TTL', async (t) => {
  const { asked, address } = await upstream(t);
  const { ask, clock } = await serve(`cache 30\nforward . ${address}`);
  const answers = await Promise.all(Array.from({ length: 20 }, () => ask('a.test')));
  assert.deepEqual([...new Set(answers)], ['a.test 30 192.0.2.1']);
  await clock.advance(10_000);
  assert.deepEqual([await ask('a.test'), asked.length], ['a.test 20 192.0.2.1', 1]);
  await clock.advance(20_000);
  assert.deepEqual([await ask('a.test'), asked.length], ['a.test 30 192.0.2.1', 2]);
});

test('each client gets its own EDNS cookie and DO bit back, also from the cache', async (t) => {
  const { exchange } = await serve(`cache\nforward . ${(await upstream(t)).address}`);
  for (const cookie of ['12345678', 'abcdefgh']) {
    const edns = {
      type: 'OPT',
      name: '.',
      flags: DNSSEC_OK,
      options: [{ code: 10, data: Buffer.from(cookie) }],
    };
    const response = await exchange('a.test', 'A', { additionals: [edns as OptAnswer] });
    const [{ flag_do, options }] = response.additionals as [OptAnswer];
    assert.deepEqual([flag_do, String(options[0]?.data), response.flag_ra], [true, cookie, false]);
  }
});

test('a stub domain may be below the cluster domain, and except leaves names out', async (t) => {
  const { address } = await upstream(t);
  const { ask } = await serve(
    `. {\n${KUBERNETES}\n}\ncorp.cluster.local {\nforward . ${address} {\nexcept b.corp.cluster.local\n}\n}`,
  );
  assert.deepEqual(
    [await ask('a.corp.cluster.local'), await ask('b.corp.cluster.local')],
    ['a.corp.cluster.local 300 192.0.2.1', 'SERVFAIL'],
  );
});

test('an answer above 64 KiB loses its additional records, and stays valid', async () => {
  const { exchange } = await serve(KUBERNETES);
  const { answers, additionals, flag_tc } = await exchange(`large.${SVC}`, 'SRV', {}, 'tcp');
  assert.deepEqual([answers?.length, additionals?.length, flag_tc], [1000, 0, false]);
});

test("log writes CoreDNS's format for the chosen names and classes", async () => {
  const { ask, lines } = await serve(
    `${KUBERNETES}\nlog web.${SVC}\nlog . "{name} {rcode}" {\nclass denial\n}`,
  );
  for (const name of ['web', 'db', 'no\nne']) await ask(`${name}.${SVC}`);
  assert.deepEqual(lines, [
    `10.244.1.5:4000 - 7 "A IN web.${SVC}. udp 47 false 512" NOERROR qr,aa 63 0.000000000s`,
    `no\\010ne.${SVC}. NXDOMAIN`,
  ]);
});

test('prometheus counts queries by zone, type, response code and plugin, with bounded labels', async () => {
  const { ask, metrics } = await serve(`prometheus\ncache\n${KUBERNETES}`);
  for (const type of ['A', 'A', 'UNKNOWN_700', 'UNKNOWN_701']) await ask(`web.${SVC}`, type);
  await ask(`none.${SVC}`);
  for (const [name, labels, value] of [
    ['dns_requests_total', { server: 'dns://:53', zone: '.', family: 1, proto: 'udp', type: 'A' }, 3],
    ['dns_requests_total', { type: 'other' }, 2],
    ['dns_responses_total', { rcode: 'NXDOMAIN', plugin: 'kubernetes' }, 1],
    ['dns_responses_total', { rcode: 'NOERROR', plugin: 'cache' }, 1],
    ['dns_request_size_bytes_bucket', { le: 100 }, 5],
    ['dns_request_duration_seconds_bucket', { le: 8.192 }, 5],
    ['cache_hits_total', { type: 'success' }, 1],
    ['cache_entries', { type: 'denial' }, 3],
  ] as const)
    assert.equal(await metricValue(metrics, `coredns_${name}`, labels), value, name);
});

test('an invalid setting of a plugin is an error that names the plugin', async () => {
  for (const [plugins, message] of [
    ['rewrite name a', /^plugin\/rewrite: too few arguments/],
    ['rewrite name regex ( b', /^plugin\/rewrite: Invalid regular expression/],
    ['template IN A {\nanswer "{{ if .Name }}"\n}', /^plugin\/template: kubelab does not support the action/],
    ['hosts\nhosts', /^plugin\/hosts: this plugin can only be used once/],
    [`${KUBERNETES} {\nttl 3601\n}`, /^plugin\/kubernetes: ttl must be in range \[0, 3600\]/],
    ['forward . 127.0.0.1:70000', /^plugin\/forward: invalid port/],
  ] as const)
    await assert.rejects(serve(plugins), { message });
});

test('a mutated Corefile is either rejected with a message, or answers every query', async () => {
  const random = seededRandom(2);
  const words =
    `log . "{name}" \n cache 5 { \n success 9 9 \n } \n rewrite name regex (.*)\\.a {1}.b answer auto \n
    template IN ANY b { \n match ^(.) \n answer "{{.Name}}|5|IN|SRV|1|2|3|{{index|.Match|1}}" \n fallthrough \n } \n
    hosts { \n ::1 x.a \n fallthrough \n } \n ${KUBERNETES} { \n ttl 9 \n }`.split(/ +/);
  let loaded = 0;
  for (let round = 0; round < 300; round++) {
    const mutated = words.map((word) => (random.int(40) === 0 ? words[random.int(words.length)] : word));
    const server = await serve(mutated.join(' ').replaceAll('|', ' ')).catch((error: Error) =>
      assert.match(error.message, /^(plugin\/\w+: (?!Cannot)|Corefile|cannot serve)/),
    );
    if (server === undefined) continue;
    loaded++;
    for (const name of ['x.a', 'b', `web.${SVC}`, '.']) await server.ask(name);
  }
  assert.ok(loaded > 50, `${loaded} loaded`);
});

test("the host's names resolve to the gateway, also through an ExternalName, unless the Corefile has them", async () => {
  const { ask } = await serve(
    `${KUBERNETES}\nhosts {\n192.0.2.6 host.k3d.internal\nfallthrough\n}\nforward . 127.0.0.1:1`,
  );
  assert.equal(await ask('Host.Minikube.internal'), 'Host.Minikube.internal 5 10.89.3.1');
  assert.equal(await ask('host.docker.internal', 'AAAA'), 'NOERROR');
  assert.match(await ask(`laptop.${SVC}`), /, host\.docker\.internal 5 10\.89\.3\.1$/);
  assert.equal(await ask('host.k3d.internal'), 'host.k3d.internal 3600 192.0.2.6');
  assert.equal(await ask('other.docker.internal'), 'SERVFAIL');
});

test("Docker Desktop's address for the host takes precedence over the gateway, but loopback does not", async (t) => {
  for (const [known, expected] of [
    ['192.168.65.254', '192.168.65.254'],
    ['127.0.0.1', '10.89.3.1'],
  ]) {
    const { address, asked } = await upstream(t, known);
    const { ask } = await serve(`forward . ${address}`);
    assert.equal(await ask('host.minikube.internal'), `host.minikube.internal 5 ${expected}`);
    assert.equal(asked[0]?.questions?.[0]?.name, 'host.docker.internal');
  }
});

test("the host's names resolve while the upstream server is silent", async (t) => {
  const socket = createSocket('udp4');
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  t.after(() => socket.close());
  const { ask, clock } = await serve(`forward . 127.0.0.1:${socket.address().port}`);
  const asking = ask('host.docker.internal');
  await once(socket, 'message');
  await clock.advance(1500);
  assert.equal(await asking, 'host.docker.internal 5 10.89.3.1');
});

test('the default gateway is read from the routing tables', () => {
  const four = (to: string, via: string, mask: string) =>
    `eth0\t${to}\t${via}\t0003\t0\t0\t0\t${mask}\t0\t0\t0\n`;
  const [none, pods] = ['00000000', four('0001F40A', '0C03590A', '00FFFFFF')];
  assert.equal(gatewayIn(pods + four(none, '0103590A', none), 'IPv4'), '10.89.3.1');
  assert.equal(gatewayIn(pods + four(none, '0103590A', '00000080'), 'IPv4'), undefined);

  const six = (via: string) => `${none.repeat(4)} 00 ${none.repeat(4)} 00 ${via} 00000400 00000001 eth0\n`;
  assert.equal(gatewayIn(six(none.repeat(4)) + six(`fd00${'0'.repeat(27)}1`), 'IPv6'), 'fd00::1');
});
