import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import type { Pod } from './objects.ts';
import { TEST_IMAGE } from './test-image.ts';
import { agreedState, visitPage } from './control.ts';

/**
 * Functions that run a command against the lab. Each returns the command's output, or throws if the command
 * fails.
 */
export interface Commands {
  readonly kubelab: (...words: string[]) => Promise<string>;
  readonly kubectl: (...words: string[]) => Promise<string>;
}

/**
 * Tests save and reset on a lab that runs in containers. Saves the lab from the dashboard, damages the lab,
 * and restores it both from the command line and from the dashboard.
 */
export async function checkReset({ kubelab, kubectl }: Commands, scratch: string): Promise<void> {
  assert.match(await kubelab('saves'), /^first-ready /m);
  const address = (await kubelab('open', '--no-browser')).trim();
  const { read, click } = await visitPage(address);
  const pods = async () => {
    const { items } = JSON.parse(await kubectl('get', 'pods', '-o', 'json')) as { items: Pod[] };
    return items.map(({ metadata, status }) => `${metadata.name} ${metadata.uid} ${status.phase}`);
  };
  const create = async (object: object) => {
    await writeFile(join(scratch, 'object.json'), JSON.stringify(object));
    await kubectl('create', '-f', join(scratch, 'object.json'));
  };
  const inPod = (script: string) => kubectl('exec', 'keeper', '--', 'sh', '-c', script);
  const [before, revision] = [
    await pods(),
    await kubectl('create', 'configmap', 'then', '-o', 'jsonpath={.metadata.resourceVersion}'),
  ];

  const names = ['standard', 'shared'];
  for (const name of names) {
    const spec = {
      storageClassName: name,
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: '1Mi' } },
    };
    await create({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: `kept-${name}` },
      spec,
    });
  }
  const volumes = names.map((name) => ({ name, persistentVolumeClaim: { claimName: `kept-${name}` } }));
  const containers = [
    {
      name: 'keeper',
      image: TEST_IMAGE,
      volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })),
    },
  ];
  const spec = { nodeSelector: { 'kubernetes.io/hostname': 'node-1' }, volumes, containers };
  await create({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'keeper' }, spec });
  await kubectl('wait', '--for=condition=Ready', '--timeout=100s', 'pod/keeper');
  await inPod('echo one | tee /standard/file >/shared/file; chown 7:8 /shared/file');
  await click('saves/by-page');
  const saved = await pods();

  await inPod('echo two >/standard/file; rm /shared/file; touch /standard/later');
  await kubectl('run', 'later', `--image=${TEST_IMAGE}`, '--overrides={"spec": {"nodeName": "node-1"}}');
  await kubectl('wait', '--for=condition=Ready', '--timeout=100s', 'pod/later');
  await click('members/scheduler-1/pause');
  assert.equal(await agreedState(kubelab, read, 'scheduler-1'), 'paused');
  assert.match(await kubelab('reset', 'by-page'), /2 volumes differed, 1 pod recreated/);
  assert.deepEqual(await pods(), saved);
  assert.equal(await inPod('cat /standard/* /shared/*; stat -c %u:%g /shared/file'), 'one\none\n7:8\n');
  assert.doesNotMatch(await kubelab('docker', 'node-1', '--', 'ps', '--all'), /later/);

  await kubelab('kill', 'scheduler-1');
  await kubelab('cut', 'controller-manager-1');
  await click(`back/${revision}`);
  for (const member of ['scheduler-1', 'controller-manager-1'])
    assert.equal(await agreedState(kubelab, read, member), 'running');
  assert.deepEqual(await pods(), before);
  await kubelab('reset', 'before-reset');
  assert.equal(await inPod('cat /standard/* /shared/*'), 'one\none\n');
  await click(`back/${revision}/no-undo`);
  await kubelab('save', 'then');
  // Raise a NOSPACE alarm, so that the next reset has to rebuild etcd.
  const alarm = `require('https').request('https://localhost:2379/v3/maintenance/alarm', {method: 'POST', ...Object.fromEntries(
    [['ca', 'ca.crt'], ['cert', 'server.crt'], ['key', 'server.key']].map(([n, f]) => [n, fs.readFileSync(process.argv[1] + f)]))},
    (answer) => process.exit(answer.statusCode === 200 ? 0 : 1)).end('{"action": "ACTIVATE", "alarm": "NOSPACE"}')`;
  await kubelab('shell', 'etcd-1', '--', 'node', '-e', alarm, '/etc/kubelab/pki/');
  assert.match(await kubelab('reset', 'then'), / 0 pods recreated/);
  assert.ok(
    Number(await kubectl('get', 'configmap', 'then', '-o', 'jsonpath={.metadata.resourceVersion}')) > 1e11,
  );
  assert.deepEqual(await pods(), before);
  await kubectl('delete', 'configmap', 'kube-root-ca.crt', '--wait=false');
  await eventually(
    'the controllers work',
    () => kubectl('get', 'configmap', 'kube-root-ca.crt').catch(() => undefined),
    60_000,
    500,
  );
  // The API is down during the rebuild. If that lasts longer than the renew deadline, the leading scheduler
  // exits and restarts, possibly after the reset has returned. Later tests need a running scheduler.
  const renewTime = () =>
    kubectl('get', 'lease/kube-scheduler', '-n', 'kube-system', '-o', 'jsonpath={.spec.renewTime}');
  const first = await eventually('the scheduler has a Lease', renewTime, 60_000);
  await eventually('the scheduler renews its Lease', async () => (await renewTime()) !== first, 60_000);
}
