/**
 * Tests labs in restricted sandboxes. `tests/support/sandbox.sh` sets up each restriction in private
 * namespaces.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { suite, test, type TestContext } from 'node:test';
import { tryNode } from '@kubelab/lab/netns';
import { bundleMembers, missingTools } from '@kubelab/lab/processes';
import { execute, ownName, ROOT } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';

const machine = await tryNode();
const missing = await missingTools(['kubectl', 'perl', 'iptables-legacy', 'setpriv']);
const busybox = findBusybox();
const skip =
  (!machine.ok && machine.why) ||
  (machine.gaps?.length !== 0 && 'this machine is restricted itself') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (missing.length > 0 && `needs ${missing.join(', ')}`) ||
  (!readFileSync('/proc/self/mounts', 'utf8').includes(' cgroup2 ') && 'needs a cgroup v2 hierarchy');

if (!skip) await bundleMembers();

let labCount = 0;

/** Returns a function that reads one section of the output of `sandbox-lab.sh`. */
async function inSandbox(t: TestContext, conditions: string, command: 'up' | 'kind') {
  // Prefer /var/tmp, because /tmp is often a separate file system, which an overlay of the root would not
  // include.
  const folder = mkdtempSync(join(existsSync('/var/tmp') ? '/var/tmp' : tmpdir(), 'kubelab-test-'));
  t.after(() => rmSync(folder, { recursive: true }));
  await writeTestImage(join(folder, 'web.tar'), String(busybox));
  const support = join(ROOT, 'tests/support');
  const lab = [
    'sh',
    join(support, 'sandbox-lab.sh'),
    join(ROOT, 'kubelab'),
    command,
    ownName(`box${labCount++}`),
  ];
  const { stdout, stderr } = await execute('sh', [join(support, 'sandbox.sh'), folder, conditions, ...lab], {
    timeoutMs: 400_000,
  });
  const sections = new Map(
    [...stdout.matchAll(/^== (.+)\n((?:(?!== ).*\n)*)/gm)].map(([, name, text]) => [name, text]),
  );
  return (name: string) => sections.get(name)?.trim() ?? assert.fail(`no "${name}" in:\n${stdout}${stderr}`);
}

const NO_LIMITS = 'CPU and memory limits are not enforced';
const NO_POLICIES = /NetworkPolicies are rejected \(nftables does not work: Protocol not supported\)/;
const NETWORK = 'no-nftables no-xt-comment no-br-netfilter';
const ALL = `threaded-cgroup read-only-cgroups ${NETWORK} user-namespace overlay-root`;
const ALL_ROWS = ['cgroups', 'userns', 'overlay', 'modules', 'netfilter'];

/**
 * Each case lists the sandbox conditions, the command, the `doctor` rows that show a warning, and the
 * expected startup messages. Conditions that affect different rows are tested together in one lab.
 */
const REAL: readonly (readonly [string, 'up' | 'kind', readonly string[], readonly RegExp[]])[] = [
  ['no-memory-v1', 'up', ['cgroups'], [/memory limits are not enforced.*memory cgroup controller/]],
  [
    'no-controllers-v2 no-nftables',
    'kind',
    ['cgroups', 'netfilter'],
    [/CPU requests and limits are not.*\n.*memory limits are not/, NO_POLICIES],
  ],
  [
    'threaded-cgroup overlay-root',
    'up',
    ['cgroups', 'overlay'],
    [new RegExp(`${NO_LIMITS}.*"domain threaded"`), /full copy of its image.*overlayfs/],
  ],
  [
    'read-only-cgroups no-br-netfilter',
    'kind',
    ['cgroups', 'modules'],
    [new RegExp(`${NO_LIMITS}.*is not writable`), /Flannel cannot.*br_netfilter is not loaded/],
  ],
  [
    'no-cgroups no-nftables no-iptables',
    'up',
    ['cgroups', 'netfilter'],
    [new RegExp(`${NO_LIMITS}.*no cgroup file system`), /host ports do not work/],
  ],
  ['no-xt-comment dangling-docker-link', 'up', [], []],
  ['user-namespace', 'up', ['cgroups', 'userns'], [/block volumes.*user namespace/]],
  [ALL, 'up', ALL_ROWS, [NO_POLICIES]],
  [ALL, 'kind', ALL_ROWS, [new RegExp(NO_LIMITS)]],
];

interface Diagnosis {
  readonly ok: boolean;
  readonly rows: readonly { readonly name: string; readonly level: string; readonly problem?: string }[];
}

suite('a pod with limits is reachable through its Service', { skip, concurrency: 2 }, () => {
  for (const [conditions, command, rows, notices] of REAL) {
    const skip = conditions === 'no-memory-v1' && !existsSync('/sys/fs/cgroup/memory') && 'needs cgroup v1';
    test(`"${command}" runs a reachable pod in a sandbox with these restrictions: ${conditions}`, {
      skip,
    }, async (t) => {
      const section = await inSandbox(t, conditions, command);
      assert.equal(section('answer'), 'kubelab');
      assert.equal(section('exec'), 'web');
      assert.equal(section('host port'), conditions.includes('no-iptables') ? 'refused' : 'kubelab');
      assert.equal(section('pause'), 'silent\nanswers');
      assert.match(section('delete'), /deleted[^\n]*$/);
      assert.equal(section('rules left'), '');
      for (const name of command === 'kind' ? ['unasked', 'unasked restore', 'unasked join'] : [])
        assert.match(section(name), /memory limits.*\nHint: set KUBELAB_NO_LIMITS=1/);
      if (conditions === 'no-memory-v1') assert.equal(section('quota'), '100000');

      assert.equal(section('start').split('restricts the lab').length - 1, notices.length === 0 ? 0 : 1);
      for (const notice of notices) assert.match(section('start'), notice);
      const policy = conditions.includes('no-nftables') ? /cannot enforce.*nftables is not/ : /^blocked$/;
      assert.match(section('policy'), policy);
      assert.equal(section('warnings'), '');

      const doctor = JSON.parse(section('doctor')) as Diagnosis;
      const warned = doctor.rows.filter(({ name, level }) => level === 'warning' && ALL_ROWS.includes(name));
      assert.deepEqual({ ok: doctor.ok, rows: warned.map(({ name }) => name) }, { ok: true, rows });
      if (conditions === ALL) assert.doesNotMatch(section('doctor'), /modprobe|command line|sysctl/);
    });
  }
});

suite('in a sandbox that cannot run containers', { skip }, () => {
  test('"up --allow-hollow" creates hollow nodes, and says why', async (t) => {
    const section = await inSandbox(t, 'one-id', 'up');
    const why = /images need 65536 user and group IDs, but this user namespace has 1/;
    assert.match(section('start'), /THE NODES ARE HOLLOW/);
    assert.match(section('start'), why);
    assert.match(section('doctor'), why);
    assert.match(section('nodes'), / Ready /);
  });

  test('"kind create cluster" fails, and names the variable for hollow nodes', async (t) => {
    const section = await inSandbox(t, 'overlay-root no-sys-admin', 'kind');
    assert.match(section('start'), /ERROR: .*the CAP_SYS_ADMIN capability is missing/);
    assert.match(section('start'), /KUBELAB_KIND_DRIVER=hollow/);
  });
});
