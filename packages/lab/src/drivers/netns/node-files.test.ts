import assert from 'node:assert/strict';
import fs, { lstatSync, realpathSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { composePlan } from '../../compose/plan.ts';
import { LabFolder } from '../../folder/folder.ts';
import { ProcessDriver } from '../process-driver.ts';
import { NetnsDriver } from './driver.ts';
import { storedFiles } from './node-files.ts';

const hasLink = lstatSync('/lib', { throwIfNoEntry: false })?.isSymbolicLink() === true;

test("DATA-1 a stopped node's mounts of the host include their real paths", {
  skip: !hasLink && '/lib is not a link',
}, () => {
  assert.ok(storedFiles('/data', ['/lib/shop']).hostMounts.includes(`${realpathSync('/lib')}/shop`));
});

test('DATA-1 a mount that the plan has lost belongs to the host until its node restarts', {
  skip: process.platform !== 'linux' && 'needs Linux',
}, async (t) => {
  await using home = await fs.promises.mkdtempDisposable(join(tmpdir(), 'kubelab-mounts-'));
  const lab = {
    folder: new LabFolder('one', home.path),
    plan: { ...composePlan(), driver: 'netns' as const },
  };
  const startedWith = { settings: {}, inputs: { mounts: [{ hostPath: '/code', containerPath: '/shop' }] } };
  t.mock.method(
    ProcessDriver.prototype,
    'status',
    async () => new Map([['node-1', { state: 'running', pid: 1, startedWith }]]),
  );
  const readProc = t.mock.method(fs.promises, 'readFile', async (path: string) =>
    path.endsWith('/children') ? '2' : '1 1 0:1 / / rw - overlay kubelab-node rw',
  );
  syncBuiltinESMExports();
  t.after(() => {
    readProc.mock.restore();
    syncBuiltinESMExports();
  });

  const [place] = await new NetnsDriver().volumePlaces(lab);
  assert.deepEqual((await place?.node?.open())?.hostMounts, ['/shop']);
});
