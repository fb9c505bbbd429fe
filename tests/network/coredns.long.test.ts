/**
 * Sends generated queries to kubelab's DNS server and to CoreDNS, which `scripts/install-coredns.sh`
 * installs.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { defaultCorefile } from '@kubelab/api/cluster-dns';
import { type Random, seededRandom } from '@kubelab/component-base';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { type Answer, decode, encode, type OptAnswer, RECURSION_DESIRED } from 'dns-packet';
import { ROOT, TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';

// Some generated queries fail on purpose.
expectWarnings(/"msg":"plugin\/errors: /);

const COREDNS = process.env['KUBELAB_TEST_COREDNS'] ?? join(ROOT, '.cache/coredns/bin/coredns');
const SEED = Number(process.env['KUBELAB_TEST_SEED'] ?? 1);
const QUERIES = 2000;
const BATCH = 50;
const DIFFERENT_MAX = 10;
const NAMESPACES = ['default', 'kube-public'];
const PORTS = [
  { name: 'http', port: 80, protocol: 'TCP' },
  { name: 'gossip', port: 7946, protocol: 'UDP' },
  { name: 'admin', port: 9000, protocol: 'TCP' },
];
const OUTSIDE = [
  'db.corp.test',
  'both.corp.test',
  'a.stub.test',
  'many.stub.test',
  'none.stub.test',
  'a.other.test',
  'login.zone.test',
  'mail.zone.test',
];
/** Without compression in their data, these CNAMEs leave no room for addresses in 512 bytes. */
const CHAIN = ['login', ...[1, 2, 3, 4, 5].map((at) => `${String(at).repeat(40)}.cloudapp`)];

const pick = <T>(random: Random, list: readonly T[]) => list[random.int(list.length)] as T;
const times = <T>(count: number, make: (at: number) => T) =>
  Array.from({ length: count }, (_, at) => make(at));

/**
 * Returns Services of each type with their EndpointSlices. Addresses repeat, so some are in several Services.
 */
function generateObjects(random: Random) {
  const names: string[] = [];
  const addresses = ['192.0.2.6', '2001:db8::6', '192.0.2.77'];
  const items = times(60, (at): object[] => {
    const metadata = { name: `s${at}`, namespace: NAMESPACES[at % 2] };
    const base = `s${at}.${metadata.namespace}.svc.cluster.local`;
    const service = (spec: object) => ({ apiVersion: 'v1', kind: 'Service', metadata, spec });
    names.push(base, base, base);
    if (random.int(4) === 0) {
      const other = random.int(62);
      const inside = `s${other}.${NAMESPACES[other % 2]}.svc.cluster.local`;
      const externalName = pick(random, [
        inside,
        inside,
        pick(random, OUTSIDE),
        pick(random, OUTSIDE),
        '192.0.2.9',
      ]);
      return [service({ type: 'ExternalName', externalName })];
    }
    const clusterIP = random.int(2) === 0 ? 'None' : `10.96.7.${at + 1}`;
    const ports = PORTS.slice(0, clusterIP === 'None' ? random.int(4) : 1 + random.int(3));
    if (clusterIP !== 'None') addresses.push(clusterIP);
    names.push(`x.${base}`, `_${pick(random, PORTS).name}._${pick(random, ['tcp', 'tcp', 'udp'])}.${base}`);
    const slices = ['IPv4', 'IPv6'].slice(0, random.int(3)).map((addressType) => {
      const first = 1 + random.int(40);
      const endpoints = times(random.int(5), (index) => {
        const address = `${addressType === 'IPv4' ? '10.244.1.' : 'fd00::'}${first + index}`;
        const hostname = random.int(2) === 0 ? `pod-${index}` : undefined;
        addresses.push(address);
        names.push(`${hostname ?? address.replaceAll(/[.:]/g, '-')}.${base}`);
        return { addresses: [address], hostname, conditions: { ready: random.int(5) > 0 } };
      });
      const labels = { 'kubernetes.io/service-name': metadata.name };
      const own = { ...metadata, name: `${metadata.name}-${addressType.toLowerCase()}`, labels };
      return {
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: own,
        addressType,
        ports,
        endpoints,
      };
    });
    return [service({ clusterIP, ports }), ...slices];
  });
  return { items: items.flat(), names, addresses };
}

function reverseOf(address: string): string {
  if (address.includes('.')) return `${address.split('.').toReversed().join('.')}.in-addr.arpa`;
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':'));
  const groups = [...head, ...times(8 - head.length - tail.length, () => '0'), ...tail];
  return `${Array.from(groups.map((group) => group.padStart(4, '0')).join(''))
    .toReversed()
    .join('.')}.ip6.arpa`;
}

/**
 * Leaves out what differs between versions of CoreDNS (wildcards, names below an ExternalName Service, TXT,
 * and names that no template matches), and the names of the server itself (NS).
 */
function generateQuery(random: Random, { names, addresses }: ReturnType<typeof generateObjects>) {
  const [name, address] = [pick(random, names), pick(random, addresses)];
  const type = pick(random, ['A', 'A', 'A', 'AAAA', 'AAAA', 'SRV', 'SRV', 'CNAME', 'MX', 'PTR']);
  const dashed = address.replaceAll(/[.:]/g, '-');
  const namespace = pick(random, [...NAMESPACES, 'missing']);
  const kinds: readonly (readonly [name: string, type: string])[] = [
    ...times(8, () => [name, type] as const),
    [name.toUpperCase(), type],
    [name.replace(/^[^.]+/, 'missing'), type],
    [`${dashed}.${namespace}.pod.cluster.local`, type],
    [
      `${pick(random, ['', 'svc.', 'pod.', 'x.', `${namespace}.svc.`, `${namespace}.pod.`])}cluster.local`,
      type,
    ],
    pick(random, [['cluster.local', 'SOA'] as const, ['dns-version.cluster.local', 'TXT'] as const]),
    ...times(2, () => [reverseOf(address), 'PTR'] as const),
    ...times(2, () => [pick(random, OUTSIDE), type] as const),
    [`s${2 * random.int(30)}.${pick(random, ['shop', 'auto', 'regex'])}.test`, type],
    [pick(random, ['www.exact.test', `ip-${random.int(256)}.made.test`, 'www.made.test']), type],
  ];
  return pick(random, kinds);
}

/** kubeadm's Corefile, with each plugin that users add to it. */
function corefile(port: number, upstreamPort: number, kubeconfig: string): string {
  const added = `hosts /nonexistent {
      192.0.2.6 db.corp.test both.corp.test
      2001:db8::6 both.corp.test
      ttl 20
      fallthrough
    }
    rewrite name www.exact.test kubernetes.default.svc.cluster.local
    rewrite name suffix .shop.test .default.svc.cluster.local
    rewrite name suffix .auto.test .default.svc.cluster.local answer auto
    rewrite stop {
      name regex (.*)\\.regex\\.test {1}.default.svc.cluster.local
      answer name (.*)\\.default\\.svc\\.cluster\\.local {1}.regex.test
    }
    template IN A made.test {
      match ^ip-(?P<last>[0-9]{1,3})\\.
      answer "{{ .Name }} 10 IN A 192.0.2.{{ .Group.last }}"
      fallthrough
    }
    template IN A made.test {
      match ^www
      answer "{{ .Name }} 30 IN CNAME kubernetes.default.svc.cluster.local."
    }`;
  const main = defaultCorefile('cluster.local')
    .replace('.:53', `.:${port}`)
    .replace(/health \{[^}]*\}\s+ready/, added)
    .replace('prometheus :9153', '')
    .replace('pods insecure', `pods insecure\nkubeconfig ${kubeconfig}`)
    .replace('/etc/resolv.conf', `127.0.0.1:${upstreamPort}`)
    // conda-forge's CoreDNS lacks `disable`, and the TTL of a cached answer would depend on timing.
    .replace(/cache 30 \{[^}]*\}/, '');
  return `${main}stub.test:${port} {\nforward . 127.0.0.1:${upstreamPort}\n}\n`;
}

/** The server outside the cluster. One of its answers needs TCP. */
const upstreamCorefile = (port: number, zoneFile: string) => `zone.test:${port} {
  bind 127.0.0.1
  file ${zoneFile}
}
stub.test:${port} {
  bind 127.0.0.1
  hosts /nonexistent stub.test {
    198.51.100.1 a.stub.test
    ${times(90, (at) => `198.51.100.${at + 2} many.stub.test`).join('\n')}
  }
}
in-addr.arpa:${port} ip6.arpa:${port} test:${port} none.stub.test:${port} {
  bind 127.0.0.1
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;

const ZONE = `$TTL 300
@ SOA ns first\\.last 1 60 60 60 60
${CHAIN.slice(1)
  .map((target, at) => `${CHAIN[at]} CNAME ${target}`)
  .join('\n')}
${times(3, (at) => `${CHAIN.at(-1)} A 198.51.100.${at + 1}`).join('\n')}
${times(12, (at) => `mail MX ${at} mx${at}.a-long-name-that-all-mail-servers-share`).join('\n')}
printer PTR My\\.Printer._ipp._tcp
`;

async function exchange(port: number, name: string, type: string, hasEdns: boolean): Promise<Buffer> {
  const socket = createSocket('udp4');
  try {
    const additionals = hasEdns ? [{ type: 'OPT', name: '.', udpPayloadSize: 8192 } as OptAnswer] : [];
    const questions = [{ name, type: type as 'A' }];
    socket.send(encode({ id: 1, flags: RECURSION_DESIRED, questions, additionals }), port, '127.0.0.1');
    const [message] = (await once(socket, 'message', { signal: AbortSignal.timeout(10_000) })) as [Buffer];
    return message;
  } finally {
    socket.close();
  }
}

/** Returns the response code, the flags and each section, in a form that ignores order and SOA serials. */
async function ask(port: number, name: string, type: string, hasEdns = true): Promise<string> {
  try {
    const response = decode(await exchange(port, name, type, hasEdns));
    // The records that fit into a truncated answer depend on how they were shuffled.
    if (response.flag_tc) return `${response.flags?.toString(16)} truncated`;
    const text = (records: Answer[] = []) =>
      records
        .flatMap((each) =>
          each.type === 'OPT' ? [] : JSON.stringify([each.name, each.ttl, each.type, each.data]),
        )
        .map((line) => line.toLowerCase().replace(/"serial":\d+/, ''))
        .sort();
    return [
      response.flags?.toString(16),
      ...[response.answers, response.authorities, response.additionals].map(text),
    ].join(' | ');
  } catch (error) {
    return String(error);
  }
}

function run(
  signal: AbortSignal,
  lab: TestLab,
  command: readonly [string, ...string[]],
  name: string,
  text: string,
) {
  const path = join(lab.home, name);
  writeFileSync(path, text);
  const child = spawn(command[0], [...command.slice(1), '-conf', path], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  signal.addEventListener('abort', () => child.kill('SIGKILL'));
}

const skip = !existsSync(COREDNS) && 'CoreDNS is missing: run scripts/install-coredns.sh';

test(`at most ${DIFFERENT_MAX} of ${QUERIES} generated queries get another answer than from CoreDNS`, {
  skip,
}, async (t) => {
  const lab = new TestLab('coredns');
  const running = new AbortController();
  t.after(() => {
    running.abort();
    return lab.remove();
  });
  await lab.ok(['up', '--light', '--driver', 'hollow', '--nodes', '1', '--timings', 'kubernetes'], {
    timeoutMs: 600_000,
  });
  const random = seededRandom(SEED);
  const objects = generateObjects(random);
  await lab.kubectlOk(['create', '--validate=false', '-f', '-'], {
    input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects.items }),
  });

  const [theirs, ours, upstream] = [await freePort(), await freePort(), await freePort()];
  const zoneFile = join(lab.home, 'zone');
  writeFileSync(zoneFile, ZONE);
  run(running.signal, lab, [COREDNS], 'upstream', upstreamCorefile(upstream, zoneFile));
  const context = (await lab.kubectlOk(['config', 'current-context'])).trim();
  const access = `${lab.kubeconfig} ${context}`;
  run(running.signal, lab, [COREDNS], 'theirs', corefile(theirs, upstream, access));
  const program = join(ROOT, 'packages/dns/src/coredns/main.ts');
  run(
    running.signal,
    lab,
    [process.execPath, program, '--kubeconfig', lab.kubeconfig],
    'ours',
    corefile(ours, upstream, access),
  );
  for (const port of [theirs, ours])
    await eventually(
      'the server answers',
      async () => /10\.96\.0\.1/.test(await ask(port, 'www.exact.test', 'A')),
      120_000,
      500,
    );

  for (const [name, type, count] of [
    ['login.zone.test', 'A', 8],
    ['mail.zone.test', 'MX', 12],
    ['printer.zone.test', 'PTR', 1],
    ['missing.zone.test', 'A', 0],
  ] as const) {
    const [expected, actual] = [
      await exchange(theirs, name, type, false),
      await exchange(ours, name, type, false),
    ];
    t.diagnostic(`${type} ${name} without EDNS: ${actual.length} bytes, and ${expected.length} from CoreDNS`);
    assert.equal(decode(actual).answers?.length, count, name);
    assert.equal(await ask(ours, name, type, false), await ask(theirs, name, type, false));
    assert.ok(actual.length <= expected.length, name);
    if (type === 'PTR')
      assert.ok(
        [expected, actual].every(
          (message) => message.includes('\x0aMy.Printer') || message.includes('\x0amy.printer'),
        ),
      );
  }

  const different: string[] = [];
  let withRecords = 0;
  async function compare([name, type]: readonly [string, string], hasEdns: boolean): Promise<void> {
    const [expected, actual] = await Promise.all([
      ask(theirs, name, type, hasEdns),
      ask(ours, name, type, hasEdns),
    ]);
    if (/^\w+ \| \[/.test(expected)) withRecords++;
    if (actual !== expected)
      different.push(`${type} ${name}, EDNS ${hasEdns}\n  CoreDNS: ${expected}\n  kubelab: ${actual}`);
  }
  for (let sent = 0; sent < QUERIES; sent += BATCH)
    await Promise.all(times(BATCH, (at) => compare(generateQuery(random, objects), at % 2 === 0)));
  t.diagnostic(`seed ${SEED}: ${different.length} of ${QUERIES} answers differ; ${withRecords} have records`);
  for (const difference of new Set(different)) t.diagnostic(difference);
  assert.ok(withRecords > QUERIES / 5, `only ${withRecords} answers have records`);
  assert.ok(
    different.length <= DIFFERENT_MAX,
    `KUBELAB_TEST_SEED=${SEED}\n${[...new Set(different)].join('\n')}`,
  );
});
