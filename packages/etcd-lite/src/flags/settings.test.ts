import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { parseFlags, UsageError } from '@kubelab/component-base';
import { etcdFlags } from '../flags.ts';
import { autoCompactionOf, type EtcdFlags } from './check.ts';
import { ConfigError } from './config-error.ts';
import { readSettings, type Sources, settingsHelp } from './settings.ts';

const NAMED = ['--name', 'm1'];

async function read(sources: Partial<Sources>): Promise<{ flags: EtcdFlags; notices: string[] }> {
  const settings = await readSettings({ argv: [], env: {}, readFile: noFile, ...sources });
  assert.equal(settings.kind, 'run');
  if (settings.kind !== 'run') throw new Error('not run');
  return {
    flags: parseFlags(etcdFlags, { argv: settings.argv }),
    notices: settings.notices.map(({ msg, fields }) => `${msg} ${Object.values(fields).join(' ')}`),
  };
}

function noFile(path: string): never {
  throw new Error(`no file ${path}`);
}

suite('etcd-compatible flags', () => {
  test('accepts one or two dashes, with or without =, and the last value wins', async () => {
    const argv = ['-name', 'm0', '--name=m1', '-heartbeat-interval=50', '--client-cert-auth', '-pre-vote=F'];
    const { flags } = await read({ argv });
    assert.equal(flags.name, 'm1');
    assert.equal(flags['heartbeat-interval'], 50);
    assert.equal(flags['client-cert-auth'], true);
    assert.equal(flags['pre-vote'], false);
  });

  test('URLs are sorted and deduplicated, and an empty list keeps the default', async () => {
    const argv = [...NAMED, '--listen-peer-urls=http://10.0.0.2:1, http://10.0.0.1:1,http://10.0.0.2:1'];
    const { flags } = await read({ argv: [...argv, '--listen-client-urls='] });
    assert.deepEqual(flags['listen-peer-urls'], ['http://10.0.0.1:1', 'http://10.0.0.2:1']);
    assert.deepEqual(flags['listen-client-urls'], ['http://localhost:2379']);
  });

  test("--initial-cluster defaults to this member's name and advertised peer URLs", async () => {
    const { flags } = await read({ argv: [...NAMED, '--initial-advertise-peer-urls=http://10.0.0.1:1'] });
    assert.deepEqual(flags['initial-cluster'], ['m1=http://10.0.0.1:1']);
    assert.deepEqual((await read({ argv: [] })).flags['initial-cluster'], ['default=http://localhost:2380']);
  });

  test('flag names from etcd 3.6 are aliases for those of 3.5', async () => {
    const { flags } = await read({ argv: [...NAMED, '--watch-progress-notify-interval=3s'] });
    assert.equal(flags['experimental-watch-progress-notify-interval'], 3000);
  });

  const usage: readonly (readonly [string, readonly string[], string])[] = [
    ['an unknown flag', ['--zzz=x'], 'flag provided but not defined: -zzz'],
    ['a flag without its value', ['--name'], 'flag needs an argument: -name'],
    [
      'an invalid number',
      ['--heartbeat-interval=x'],
      'invalid value "x" for flag -heartbeat-interval: parse error',
    ],
    [
      'a negative value for an unsigned flag',
      ['--snapshot-count=-1'],
      'invalid value "-1" for flag -snapshot-count: parse error',
    ],
    ['an invalid boolean', ['--pre-vote=x'], 'invalid boolean value "x" for -pre-vote: parse error'],
    [
      'an unknown cluster state',
      ['--initial-cluster-state=old'],
      'invalid value "old" for flag -initial-cluster-state: invalid value',
    ],
    ['a positional argument', ['--client-cert-auth', 'true'], "'true' is not a valid flag"],
    [
      'an unsupported URL scheme',
      ['--listen-client-urls=tcp://x:1'],
      'invalid value "tcp://x:1" for flag -listen-client-urls: URL scheme must be http, https, unix, or unixs: tcp://x:1',
    ],
    [
      'a unix socket',
      ['--listen-client-urls=unix://a:1'],
      'invalid value "unix://a:1" for flag -listen-client-urls: unix sockets are not supported: unix://a:1',
    ],
    [
      'a URL without a port',
      ['--listen-client-urls=http://127.0.0.1'],
      'invalid value "http://127.0.0.1" for flag -listen-client-urls: URL address does not have the form "host:port": http://127.0.0.1',
    ],
    [
      'a URL with a path',
      ['--listen-client-urls=http://127.0.0.1:1/x'],
      'invalid value "http://127.0.0.1:1/x" for flag -listen-client-urls: URL must not contain a path: http://127.0.0.1:1/x',
    ],
  ];
  for (const [title, argv, message] of usage)
    test(`rejects ${title}`, () => assert.rejects(read({ argv }), new UsageError(message)));

  const senseless: readonly (readonly [string, readonly string[], string])[] = [
    [
      'client listen URLs without advertised URLs',
      ['--listen-client-urls=http://127.0.0.1:1'],
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
    ],
    [
      'a listen URL with a host name',
      ['--listen-peer-urls=http://example.com:1'],
      'expected IP in URL for binding (http://example.com:1)',
    ],
    [
      'an advertised URL without a host',
      ['--initial-advertise-peer-urls=http://:1'],
      '--initial-advertise-peer-urls "http://:1" must be "host:port" (unexpected empty host (http://:1))',
    ],
    [
      'an election timeout of less than five heartbeats',
      ['--heartbeat-interval=300'],
      '--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[300ms]',
    ],
    [
      'an election timeout of more than 50 seconds',
      ['--election-timeout=50001'],
      '--election-timeout[50001ms] is too long, and should be set less than 50000ms',
    ],
    ['no heartbeats', ['--heartbeat-interval=0'], '--heartbeat-interval must be >0 (set to 0ms)'],
    ['an unknown compaction mode', ['--auto-compaction-mode=size'], 'unknown auto-compaction-mode "size"'],
    [
      'discovery',
      ['--discovery=https://discovery.etcd.io/x'],
      '--discovery=https://discovery.etcd.io/x is not supported: there is no discovery; list all members in --initial-cluster',
    ],
    [
      'an invalid URL in --initial-cluster',
      ['--initial-cluster=default=nowhere'],
      'error setting up initial cluster: URL scheme must be http, https, unix, or unixs: nowhere',
    ],
    ['an unknown log level', ['--log-level=loud'], 'unrecognized level: "loud"'],
    [
      'a minimum TLS version above the maximum',
      ['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'],
      'min version (TLS1.3) is greater than max version (TLS1.2)',
    ],
  ];
  for (const [title, argv, message] of senseless)
    test(`readSettings rejects ${title}`, () => assert.rejects(read({ argv }), new ConfigError(message)));

  test('flags that have no effect are accepted, and a notice is logged', async () => {
    const { notices } = await read({ argv: [...NAMED, '--max-wals=3', '--proxy=off'] });
    assert.deepEqual(notices, [
      'flag has no effect max-wals files are removed as soon as nothing needs them',
    ]);
  });

  test('a flag can be set by an environment variable, but not also on the command line', async () => {
    const { flags, notices } = await read({ env: { ETCD_NAME: 'm2', ETCD_NAM: 'x', ETCD_DATA_DIR: '' } });
    assert.equal(flags.name, 'm2');
    assert.deepEqual(notices, [
      'recognized and used environment variable ETCD_NAME m2',
      'unrecognized environment variable ETCD_NAM=x',
      'unrecognized environment variable ETCD_DATA_DIR=',
    ]);
    await assert.rejects(read({ argv: NAMED, env: { ETCD_NAME: 'm2' } }), ConfigError);
    await assert.rejects(
      read({ env: { ETCD_HEARTBEAT_INTERVAL: 'x' } }),
      new ConfigError('invalid value "x" for ETCD_HEARTBEAT_INTERVAL: parse error'),
    );
  });

  const FILE = `
name: m3
data-dir: /var/lib/etcd
listen-client-urls: http://127.0.0.1:1
quota-backend-bytes: -1
grpc-keepalive-timeout: 7000000000
cipher-suites: [TLS_A, TLS_B]
initial-cluster-token:
colour: green
client-transport-security:
  cert-file: /tls/c.crt
  client-cert-auth: true
peer-transport-security:
  cert-file: /tls/p.crt
  allowed-cn: [etcd]
`;

  test('with --config-file, command-line flags and ETCD_* environment variables are ignored', async () => {
    const { flags, notices } = await read({
      argv: ['--config-file=/etc/etcd.yaml', '--name=m1'],
      env: { ETCD_SNAPSHOT_COUNT: '7' },
      readFile: () => FILE,
    });
    assert.equal(flags.name, 'm3');
    assert.equal(flags['snapshot-count'], 5000);
    assert.equal(flags['quota-backend-bytes'], -1);
    assert.equal(flags['grpc-keepalive-timeout'], 7000);
    assert.deepEqual(flags['cipher-suites'], ['TLS_A', 'TLS_B']);
    assert.deepEqual(flags['advertise-client-urls'], ['http://localhost:2379']);
    assert.equal(flags['cert-file'], '/tls/c.crt');
    assert.equal(flags['client-cert-auth'], true);
    assert.equal(flags['peer-cert-file'], '/tls/p.crt');
    assert.deepEqual(flags['peer-cert-allowed-cn'], ['etcd']);
    assert.match(notices.join('\n'), /unknown key in the configuration file \/etc\/etcd.yaml colour/);
  });

  test('the error for a missing or invalid configuration file includes its path', async () => {
    const file = (text: string) => ({ env: { ETCD_CONFIG_FILE: '/e.yaml' }, readFile: () => text });
    await assert.rejects(read(file('a: [')), /^ConfigError: \/e\.yaml: /);
    // A file that begins and ends with document separators, as people often write it.
    await read(file('---\nname: solo\n---\n'));
    await assert.rejects(read(file('- a')), new ConfigError('/e.yaml: expected a mapping of keys to values'));
    await assert.rejects(
      read(file('heartbeat-interval: "100"')),
      new ConfigError('/e.yaml: heartbeat-interval: must be a number'),
    );
    await assert.rejects(read({ argv: ['--config-file=/x'] }), new ConfigError('--config-file: no file /x'));
  });

  test('--auto-compaction-retention is a duration, a number of hours or a number of revisions, and 0 disables compaction', () => {
    const of = (mode: string, text: string) =>
      autoCompactionOf({ 'auto-compaction-mode': mode, 'auto-compaction-retention': text });
    assert.deepEqual(of('periodic', '5m'), { mode: 'periodic', retentionMs: 300_000 });
    assert.deepEqual(of('periodic', '2'), { mode: 'periodic', retentionMs: 7_200_000 });
    assert.deepEqual(of('revision', '1000'), { mode: 'revision', retention: 1000 });
    assert.equal(of('periodic', '0'), undefined);
    assert.equal(of('revision', '0'), undefined);
    assert.throws(() => of('periodic', 'soon'), /time: invalid duration "soon"/);
  });

  test('help lists flags with their defaults, and also lists the flags that have no effect', () => {
    const help = settingsHelp('A store.');
    assert.match(help, /--heartbeat-interval number +ms between heartbeats \(default 100\)/);
    assert.match(help, /--max-wals/);
  });
});
