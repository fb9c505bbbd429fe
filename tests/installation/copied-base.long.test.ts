// needs: engine
/** Tests the base image that kubelab builds from the machine's own programs if there is no network. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { importCopiedBase } from '../../images/base.ts';
import { docker } from '../../packages/lab/src/drivers/docker/engine.ts';
import { copyData, DATA_VERSION } from '../../packages/lab/src/saves/copy-data.ts';
import { DataRestore } from '../../packages/lab/src/saves/restore-data.ts';
import { unpack } from '../../packages/lab/src/drivers/volume-archive.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, ownName, ROOT } from '../support/lab.ts';
import { findBusybox } from '../support/test-image.ts';

const skip =
  (findBusybox() === undefined && 'no static busybox is installed') ||
  ((await execute('sh', ['-c', 'command -v dockerd'])).code !== 0 && 'dockerd is not installed') ||
  (await reserveEngine());

suite("the base image from the machine's programs", { skip, timeout: 900_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-copied-'));
  const name = ownName('copied');
  const image = `localhost/${name}:1`;
  let stopEngine = () => Promise.resolve();
  const inside = (script: string) => docker('exec', name, 'sh', '-ec', script);

  before(async () => {
    stopEngine = await startEngine();
    await importCopiedBase(image);
    // A node is privileged on podman and on rootless engines. Only this capability matters here, and
    // `--privileged` fails if the engine itself lacks any.
    const options = [
      '--cap-add=SYS_TIME',
      '--network=none',
      `--volume=${ROOT}/packages/node/src/reap.sh:/reap.sh:ro`,
      `--volume=${ROOT}/images/warm.sh:/warm.sh:ro`,
    ];
    await docker(
      'run',
      '--detach',
      `--name=${name}`,
      '--stop-signal=KILL',
      ...options,
      image,
      'sleep',
      '900',
    );
  });
  after(async () => {
    await execute('docker', ['rm', '--force', name]);
    await execute('docker', ['rmi', image]);
    await stopEngine();
    await removeTree(folder);
  });

  test('a privileged node starts, without the capability to set the clock', async () => {
    const mask = await inside("sh /reap.sh sed -n 's/^CapBnd:\\s*//p' /proc/self/status");
    assert.equal((BigInt(`0x${mask.trim()}`) >> 25n) & 1n, 0n);
  });

  test('volumes can be saved and restored, and a change is noticed', async () => {
    const place = { name: 'node', path: '/volumes', via: ['docker', 'exec', '--interactive', name] };
    await inside(
      'mkdir -p /volumes/pvc-1; cd /volumes/pvc-1; echo a >rows; ln -s rows soft; chown -h 7:8 soft',
    );
    const saved = await copyData([place], [], folder);

    await inside('echo b >>/volumes/pvc-1/rows');
    assert.notDeepEqual(await copyData([place], [], mkdtempSync(join(folder, 'changed-'))), saved);

    await inside('rm -r --one-file-system /volumes');
    await unpack(place, [], join(folder, 'node.tar'));
    await using restore = new DataRestore({ ...saved, version: DATA_VERSION }, folder, []);
    assert.deepEqual((await restore.stage([place])).volumes, []);
  });

  test('hostPath folders and files can be saved and restored, with their attributes', async () => {
    const via = ['docker', 'exec', '--interactive', name];
    const open = async () => {
      const mountInfo = await inside('cat /proc/self/mountinfo');
      const locate = (rest: string) => ({ root: '', rest });
      return { via, hostMounts: ['/pv/dir/host'], mountInfo, imageTree: '/.image', locate };
    };
    const node = { manifests: '/manifests', ownManifests: [], hasContainers: true, open };
    const place = { name: 'node', path: '/state/kubelet/volumes', via, node };
    const volumes = ['/pv/dir', '/pv/file', '/etc/ssl'].map((path) => ({
      kind: 'PersistentVolume',
      spec: { local: { path } },
    })) as unknown as KubeObject[];
    const write = (text: string) =>
      inside(`echo ${text} | tee /pv/dir/a /pv/dir/host/a /pv/file /etc/ssl/mine`);
    const target = mkdtempSync(join(folder, 'paths-'));

    // This step of the image build also runs on the base's programs.
    await inside('sh /warm.sh; mkdir -p /pv/dir/host');
    await write('saved');
    await inside('setfattr -n user.a -v 1 /pv/file /pv/dir/a');
    const saved = await copyData([place], volumes, target);
    await write('later');
    await inside('setfattr -n user.b -v 1 /pv/file /pv/dir');

    await using restore = new DataRestore({ ...saved, version: DATA_VERSION }, target, volumes);
    await restore.swap(await restore.stage([place]));
    const files = await inside('cat /pv/dir/a /pv/file /etc/ssl/mine /pv/dir/host/a');
    assert.equal(files, `${'saved\n'.repeat(3)}later\n`);
    assert.deepEqual((await restore.stage([place])).folders, []);
  });
});
