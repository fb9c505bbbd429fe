// needs: engine
/** Tests the base image that kubelab builds from the machine's own programs if there is no network. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { importCopiedBase } from '../../images/base.ts';
import { docker } from '../../packages/lab/src/drivers/docker/engine.ts';
import { copyData } from '../../packages/lab/src/saves/copy-data.ts';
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
    assert.deepEqual(await copyData([place], [], mkdtempSync(join(folder, 'restored-'))), saved);
  });
});
