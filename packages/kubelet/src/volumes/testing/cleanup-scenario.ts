import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { TestContext } from 'node:test';
import { mountsWithin, removeTreeSync } from '@kubelab/component-base/remove-tree';
import type { DiskOutcome } from '@kubelab/component-base/testing';
import { BlockDevices } from '../block-devices.ts';
import { detachLoop, loopOf } from '../loop-devices.ts';
import { tearDown } from './tear-down.ts';

const OLD = 'pods/old/volumes/kubernetes.io~';
const KEPT = ['share/data', 'volumes/pvc-2/data', 'staged-shared/data'];
const DELETED = ['pods/old', 'volumes/pvc-1', 'staged-own'];
const MOUNT_POINTS = [
  'nfs/a',
  'local-volume/a',
  'empty-dir-memory/a',
  'secret/a',
  'csi/own/mount',
  'csi/pvc-3/mount',
];

/**
 * A deleted pod with every kind of volume, beside a running pod. `hasMounts` adds real mounts and loop
 * devices.
 */
export function cleanupScenario(t: TestContext, hasMounts: boolean) {
  const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'volume cleanup-')));
  const at = (path: string) => join(root, path);
  const write = (path: string, text = 'data') => {
    fs.mkdirSync(dirname(at(path)), { recursive: true });
    fs.writeFileSync(at(path), text);
  };
  t.after(async () => {
    if (hasMounts) {
      for (const point of mountsWithin(fs.readFileSync('/proc/self/mountinfo', 'utf8'), root))
        execFileSync('umount', [point]);
      for (const name of ['own', 'shared']) await detachLoop(at(`${name}.img`));
    }
    removeTreeSync(root);
  });

  async function prepare(): Promise<void> {
    for (const path of [...KEPT, `${OLD}empty-dir/a/data`, 'volumes/pvc-1/data']) write(path);
    fs.symlinkSync(at('share'), at(`${OLD}empty-dir/a/link`));
    fs.mkdirSync(at('staged-own'));
    for (const point of MOUNT_POINTS) {
      fs.mkdirSync(at(OLD + point), { recursive: true });
      if (hasMounts) execFileSync('mount', ['--bind', at('share'), at(OLD + point)]);
    }
    for (const [uid, handle] of [
      ['old', 'own'],
      ['old', 'shared'],
      ['live', 'shared'],
    ] as const) {
      const record = { driver: 'test', handle, stagingPath: at(`staged-${handle}`) };
      write(`pods/${uid}/volumes/kubernetes.io~csi/${handle}/vol_data.json`, JSON.stringify(record));
      if (!hasMounts) continue;
      write(`${handle}.img`, '0'.repeat(4096));
      await new BlockDevices(root).open(uid, handle, at(`${handle}.img`));
    }
  }

  async function check({ ended, output }: DiskOutcome): Promise<void> {
    if (ended !== 'done') await tearDown(root);
    // The driver would fail with another error if it were asked to unstage the shared volume.
    if (ended === 'failed') assert.match(output, /EIO/);
    for (const path of KEPT) assert.equal(fs.readFileSync(at(path), 'utf8'), 'data');
    assert.deepEqual(
      DELETED.filter((path) => fs.existsSync(at(path))),
      [],
    );
    if (!hasMounts) return;
    assert.equal(await loopOf(at('own.img')), undefined);
    assert.notEqual(await loopOf(at('shared.img')), undefined);
  }

  return { root, prepare, check, run: () => tearDown(root) };
}
