import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { Place } from '../drivers/volume-archive.ts';
import { VOLUMES } from './core/objects.ts';
import { SaveFolder } from './save-folder.ts';
import type { Site } from './site.ts';
import { withUndo } from './undo.ts';

/** Returns a lab with an empty etcd, whose revision represents the state of the lab. */
async function fakeSite(t: TestContext, revision: () => number): Promise<Site> {
  const etcd = createServer((_, response) =>
    response.end(JSON.stringify({ header: { revision: revision() } })),
  );
  await once(etcd.listen(0, '127.0.0.1'), 'listening');
  t.after(() => etcd.close().closeAllConnections());
  const saves = new SaveFolder(await mkdtemp(join(tmpdir(), 'kubelab-undo-')));
  t.after(() => rm(join(saves.path, '..'), { recursive: true }));
  await mkdir(saves.path);
  return {
    saves,
    access: () => Promise.resolve({ urls: [`http://127.0.0.1:${(etcd.address() as AddressInfo).port}`] }),
    nodes: () => Promise.resolve({ 'node-1': {} }),
    places: () => Promise.resolve([]),
    revive: () => assert.fail(),
    hold: () => assert.fail(),
  };
}

const options = { onFailure: (problem: string) => assert.fail(problem), tell: () => undefined };

test('RESET-5 the undo save survives failed resets, failed undos and resets that change nothing', async (t) => {
  let revision = 0;
  const site = await fakeSite(t, () => revision);
  const { saves } = site;
  const steps = [
    ['one', 'fails', { 'before-reset': 1 }],
    ['one', 'works', { 'before-reset': 1, 'before-reset-2': 2 }],
    ['one', 'changes nothing', { 'before-reset': 1, 'before-reset-2': 2 }],
    ['before-reset', 'fails', { 'before-reset': 1, 'before-reset-2': 2, 'before-reset-3': 4 }],
    ['before-reset', 'works', { 'before-reset': 4, 'before-reset-2': 2, 'before-reset-4': 5 }],
    ['one', 'works', { 'before-reset': 6, 'before-reset-2': 2, 'before-reset-4': 5 }],
  ] as const;
  for (const [name, how, expected] of steps) {
    revision++;
    const target = { name, objects: new Map(), changesMore: how !== 'changes nothing' };
    const reset = () => (how === 'fails' ? Promise.reject(new Error(how)) : Promise.resolve({}));
    const running = withUndo(site, target, options, reset);
    await (how === 'fails' ? assert.rejects(running, /fails/) : running);
    const found = await Promise.all((await saves.names()).map((one) => saves.read(one)));
    assert.deepEqual(Object.fromEntries(found.map((one) => [one.name, one.revision])), expected);
  }
});

const onLinux = { skip: process.platform !== 'linux' && 'needs Linux' };

test('the undo save has the folders that only the restored objects name', onLinux, async (t) => {
  const site = await fakeSite(t, () => 1);
  const root = join(site.saves.path, '../node');
  await mkdir(join(root, 'pv'), { recursive: true });
  await writeFile(join(root, 'pv/notes'), 'edited after the volume was deleted');
  const place: Place = {
    name: 'node-1',
    path: join(root, 'kubelet/volumes'),
    via: [],
    node: {
      manifests: join(root, 'manifests'),
      ownManifests: [],
      hasContainers: true,
      open: async () => ({ via: [], hostMounts: [], mountInfo: '', locate: (rest) => ({ root, rest }) }),
    },
  };

  const volume = { kind: 'PersistentVolume', metadata: { name: 'one' }, spec: { local: { path: '/pv' } } };
  const objects = new Map([[`${VOLUMES}one`, { value: btoa(JSON.stringify(volume)) }]]);
  const target = { name: 'one', objects, changesMore: true };
  await withUndo({ ...site, places: async () => [place] }, target, options, async () => ({}));

  const { folders = [] } = await site.saves.read('before-reset');
  assert.deepEqual(
    folders.map(({ path }) => path),
    ['/pv'],
  );
});
