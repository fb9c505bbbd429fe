import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtempDisposable, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { LabFolder } from '@kubelab/lab';
import { COMMANDS } from '../../packages/cli/src/commands/index.ts';
import { ROOT, TestLab } from '../support/lab.ts';

/** The calls of each command that works on an existing lab. */
const CALLS: Readonly<Record<string, readonly string[]>> = {
  up: ['up --nodes 3 --merge-kubeconfig'],
  demo: ['demo'],
  minikube: ['minikube tunnel', 'minikube update-context', 'minikube addons disable storage-provisioner'],
  down: ['down'],
  kubectl: ['kubectl config set-context --current --namespace other', 'kubectl get nodes'],
  env: ['env'],
  kubeconfig: ['kubeconfig'],
  status: ['status'],
  logs: ['logs minikube'],
  why: ['why'],
  trace: ['trace service/kubernetes'],
  record: ['record lab.html'],
  'export-logs': ['export-logs logs'],
  prometheus: ['prometheus'],
  kill: ['kill minikube-m02'],
  pause: ['pause minikube-m02'],
  resume: ['resume minikube-m02'],
  cut: ['cut minikube-m02'],
  reconnect: ['reconnect minikube-m02'],
  stop: ['stop'],
  start: ['start'],
  restart: ['restart scheduler'],
  token: ['token create'],
  remove: ['remove minikube-m02'],
  save: ['save one --yes'],
  saves: ['saves --delete first-ready'],
  reset: ['reset'],
  backup: ['backup lab.backup'],
  export: ['export manifests'],
};
/** These write nothing to an existing lab's folder, or only run another program. */
const OTHERS =
  'cache completion cp crashtest crictl debug docker doctor envtest evict helm join kind labs learn load open restore shell ssh version';
/** The command is killed at these steps, which `interrupt.cjs` counts. */
const STEPS = [1, 2, 3, 4, 6, 9, 14, 25, 50];
/** A tunnel runs until it is killed. */
const TUNNEL_MS = 10_000;

const lab = new TestLab('down', 'minikube');
const env = { ...process.env, KUBELAB_HOME: lab.home, HOME: lab.home, TMPDIR: lab.home, KUBECONFIG: '' };
after(() => lab.remove());

/** Runs a call in its own process group, and returns its exit code, or null if it was killed. */
async function run(call: string, at = 0): Promise<number | null> {
  const [command = '', ...rest] = call.split(' ');
  const words = [command, ...(command === 'minikube' ? [] : ['--name', lab.name]), ...rest];
  const child = spawn(join(ROOT, 'kubelab'), words, {
    env: {
      ...env,
      NODE_OPTIONS: `--require ${JSON.stringify(join(ROOT, 'tests/sequences/interrupt.cjs'))}`,
      KUBELAB_TEST_INTERRUPTION: JSON.stringify({ signal: 'SIGKILL', at }),
    },
    cwd: lab.home,
    detached: true,
    stdio: ['ignore', 'ignore', at === 0 ? 'inherit' : 'ignore'],
    ...(call.endsWith('tunnel') && { timeout: TUNNEL_MS, killSignal: 'SIGKILL' }),
  });
  return (await once(child, 'exit'))[0] as number | null;
}

/** Removes a folder with the same entries as the lab's, because the next call may clean up after this one. */
async function assertRemovable(what: string): Promise<void> {
  if (!existsSync(join(lab.folder, 'lab.json'))) return;
  await using home = await mkdtempDisposable(join(lab.home, '.copy-'));
  const copy = new LabFolder(lab.name, home.path);
  await mkdir(copy.path);
  for (const entry of await readdir(lab.folder)) await writeFile(join(copy.path, entry), '');
  await copyFile(join(lab.folder, 'lab.json'), join(copy.path, 'lab.json'));
  assert.deepEqual(await copy.remove(), [], what);
}

test('the demo fails at once in a lab without its storage class', async () => {
  assert.equal(await run('up --like minikube --driver hollow --nodes 2'), 0);
  assert.match((await lab.kubelab(['demo'])).stderr, /needs the storage class "shared"/);
  assert.equal(await run('down'), 0);
});

test('every command is either tested here or listed as leaving no files', () => {
  assert.deepEqual(
    [...Object.keys(CALLS), ...OTHERS.split(' ')].toSorted(),
    Object.keys(COMMANDS).toSorted(),
  );
});

for (const call of Object.values(CALLS).flat())
  test(`down removes the lab after "${call}", wherever that was killed`, { timeout: 600_000 }, async () => {
    assert.equal(await run('up --like minikube --driver hollow --nodes 2'), 0);
    if (call === 'start') await lab.ok(['stop']);

    for (const at of [...STEPS, 0]) {
      // A damaged kubeconfig is repaired under its lock.
      if (/^(env|kubeconfig)$/.test(call)) await writeFile(lab.kubeconfig, '{}');
      const code = await run(call, at);
      await assertRemovable(`killed at step ${at}`);
      if (code !== null) break;
    }

    assert.equal(await run('down'), 0);
    assert.ok(!existsSync(lab.folder));
  });
