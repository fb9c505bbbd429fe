import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { parseFlags } from '@kubelab/component-base';
import {
  extendPlan,
  findMember,
  type LabPlan,
  type LabRequest,
  memberCommand,
  PROGRAM_NAMES,
  planLab,
  relocatePlan,
} from '@kubelab/lab/plan';
import { SMALL_LAB } from '@kubelab/lab/testing';
import { chooseParts } from './choose-parts.ts';
import { UP_FLAGS } from './flags.ts';
import { readConfigFile } from './config-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'kubelab-parts-'));
after(() => rmSync(folder, { recursive: true }));
const PROGRAM =
  '#!/bin/sh\ncase "$1" in --wrong*) echo "Error: unknown flag: --wrong" >&2; exit 1;; esac\n' +
  'case "$0" in *etcd) echo "etcd Version: 3.5.16";; *) echo "Kubernetes v1.34.3";; esac\n';
for (const name of Object.values(PROGRAM_NAMES)) writeFileSync(join(folder, name), PROGRAM, { mode: 0o755 });
const FROM = `--upstream-dir=${folder}`;

const allocate = {
  port: () => 20_000,
  apiPort: () => 6443,
  pagePort: () => 6480,
  webPorts: () => ({ web: 6080, webTls: 6043 }),
  subnet: () => 7,
};

interface Given extends Partial<LabRequest> {
  readonly current?: LabPlan;
  readonly file?: string;
}

async function up(argv: readonly string[], { current, file, ...given }: Given = {}): Promise<LabPlan> {
  const path = join(folder, 'lab.yaml');
  if (file !== undefined) writeFileSync(path, file);
  const config = await readConfigFile(file && path);
  const request = { ...SMALL_LAB, ...given };
  const parts = await chooseParts(parseFlags(UP_FLAGS, { argv }), config, request, current, () => undefined);
  return current === undefined
    ? planLab({ ...request, parts }, allocate)
    : extendPlan(current, { ...request, parts }, allocate);
}

function command(plan: LabPlan, name: string): string[] {
  const member = findMember(plan, name);
  assert.ok(member, name);
  return memberCommand(plan, member, { config: '/config', data: '/data' });
}

test("without --upstream or extra component arguments, a lab's plan has no additional fields", async () => {
  assert.equal(JSON.stringify(await up([])), JSON.stringify(planLab(SMALL_LAB, allocate)));
});

test("UP-1 upstream binaries listen only on their component's address, and flags that would change it are rejected", async () => {
  const plan = await up(['--upstream=all', FROM]);
  const listening = (name: string) =>
    command(plan, name).filter((word) => /^(\/|--bind|--listen)/.test(word));
  assert.deepEqual(['etcd-1', 'apiserver-1', 'scheduler-1', 'controller-manager-1'].map(listening), [
    [
      `${folder}/etcd`,
      '--listen-client-urls=https://10.89.7.11:2379',
      '--listen-peer-urls=https://10.89.7.11:2380',
    ],
    [`${folder}/kube-apiserver`, '--bind-address=10.89.7.21'],
    [`${folder}/kube-scheduler`, '--bind-address=10.89.7.41'],
    [`${folder}/kube-controller-manager`, '--bind-address=10.89.7.51'],
  ]);
  for (const arg of [
    '--apiserver-arg=bind-address=0.0.0.0',
    '--scheduler-arg=bind_address=::',
    '--etcd-arg=-listen-peer-urls=x',
  ])
    await assert.rejects(up([arg], { current: plan }), /is managed by kubelab/);
});

test("kubelab's components use HTTPS to reach upstream's API server, and the controllers use their own accounts", async () => {
  const plan = await up(['--upstream=kube-apiserver', FROM]);
  for (const name of ['node-1', 'scheduler-1', 'controller-manager-1'])
    assert.ok(command(plan, name).includes('--master=https://10.89.7.21:6443'), name);
  assert.ok(command(plan, 'controller-manager-1').includes('--use-service-account-credentials=true'));
});

test('the add-ons process runs only with the upstream controller manager, and a lab remembers its --upstream setting', async () => {
  const swapped = await up(['--upstream=controller-manager', FROM], { current: await up([]) });
  assert.ok(command(swapped, 'addons-1').includes('--cluster-dns-ip=10.96.0.10'));
  assert.deepEqual(await up([], { current: swapped }), swapped);
  const back = await up(['--upstream=none'], { current: swapped });
  assert.deepEqual([back.upstream, findMember(back, 'addons-1')], [undefined, undefined]);
  assert.equal(relocatePlan(swapped, 'restored', allocate).upstream, undefined);
});

test('--apiserver-arg overrides the value in the configuration file, and "none" clears the saved arguments', async () => {
  const file =
    'upstream: [scheduler]\nupstreamDir: .\napiserverExtraArgs: {event-ttl: 5m, etcd-compaction-interval: 9m}';
  const plan = await up(['--apiserver-arg=event-ttl=7m'], { file });
  assert.deepEqual(plan.upstream, { scheduler: join(folder, 'kube-scheduler') });
  const times = (each: LabPlan) => command(each, 'apiserver-1').filter((word) => /ttl|compaction/.test(word));
  assert.deepEqual(times(plan), ['--event-ttl=7m', '--etcd-compaction-interval=9m']);
  assert.deepEqual(times(await up(['--apiserver-arg=none'], { current: plan })), [
    '--etcd-compaction-interval=1800s',
  ]);
});

test('invalid values and combinations of --upstream, --store and component flags are rejected with a reason', async () => {
  const current = await up([]);
  const cases: [readonly string[], Given, RegExp][] = [
    [['--upstream=kubelet'], {}, /invalid argument "kubelet"/],
    [['--upstream=etcd', '--upstream-dir=/no/where'], {}, /etcd not found in \/no\/where/],
    [[FROM], {}, /requires "--upstream"/],
    [['--upstream=all', FROM], { driver: 'docker' }, /runs components in containers/],
    [['--upstream=all', FROM], { controlPlanePods: true }, /control plane that runs as pods/],
    [['--upstream=all', FROM], { ipFamily: 'ipv6' }, /listens on only one address/],
    [['--upstream=all', FROM], { current }, /cannot read its files/],
    [['--upstream=all', FROM, '--scheduler-arg=wrong'], {}, /cannot start .*: Error: unknown flag/],
    [['--apiserver-arg=event-tl=5m'], {}, /"--apiserver-arg" flag: unknown flag/],
    [['--apiserver-arg=event-ttl=5m'], { current, driver: 'docker' }, /flags cannot be changed/],
    [['--store=127.0.0.1:2379'], {}, /invalid etcd URL/],
    [['--store=https://127.0.0.1:2379'], {}, /CA certificate .* is required/],
    [['--store=http://127.0.0.1:2379', '--store-ca-file=ca.crt'], {}, /invalid etcd URL/],
    [['--store=https://127.0.0.1:2379', '--store-ca-file=/no/ca.crt'], {}, /cannot be used: .*\/no\/ca.crt/],
    [['--store=http://127.0.0.1:2379', '--upstream=etcd'], {}, /has no etcd members/],
    [['--store=http://127.0.0.1:2379'], { current }, /already has its own etcd/],
    [[], { file: 'store: {caFile: ca.crt}' }, /store.urls: .* required/],
  ];
  for (const [argv, given, sentence] of cases) await assert.rejects(up(argv, given), sentence);
});

test('an upstream API server that is too old is rejected before a lab is planned', async (t) => {
  const old = mkdtempSync(join(tmpdir(), 'kubelab-parts-'));
  t.after(() => rmSync(old, { recursive: true }));
  writeFileSync(join(old, 'kube-apiserver'), '#!/bin/sh\necho Kubernetes v1.33.5\n', { mode: 0o755 });
  await assert.rejects(up(['--upstream=apiserver', `--upstream-dir=${old}`]), /1\.33, but .* 1\.34 or newer/);
});

test('a repeated component flag reaches the component once for each value', async () => {
  const flags = ['--service-account-issuer=https://a', '--service-account-issuer=https://b'];
  const plan = await up(flags.map((flag) => `--apiserver-arg=${flag}`));
  const member = findMember(plan, 'apiserver-1');
  assert.ok(member);
  const command = memberCommand(plan, member, { config: '/c', data: '/d' });
  assert.deepEqual(
    command.filter((word) => word.startsWith('--service-account-issuer')),
    flags,
  );
});

test('a lab in containers that was created without the component flags of a k3d file rejects them', async () => {
  const file = '{kind: Simple, options: {k3s: {extraArgs: [{arg: --kube-apiserver-arg=event-ttl=10m}]}}}';
  const current = await up([], { driver: 'docker' });
  await assert.rejects(up([], { driver: 'docker', current, file }), /flags cannot be changed/);
  assert.deepEqual((await up([], { driver: 'docker', file })).extraArgs, {
    apiserver: { 'event-ttl': '10m' },
  });
});
