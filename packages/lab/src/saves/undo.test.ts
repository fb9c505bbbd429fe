import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { SaveFolder } from './save-folder.ts';
import type { Site } from './site.ts';
import { withUndo } from './undo.ts';

test('RESET-5 the undo save survives failed resets, failed undos and resets that change nothing', async (t) => {
  // A fake, empty etcd. Its revision represents the state of the lab.
  let revision = 0;
  const etcd = createServer((_, response) => response.end(JSON.stringify({ header: { revision } })));
  await once(etcd.listen(0, '127.0.0.1'), 'listening');
  t.after(() => etcd.close().closeAllConnections());
  const saves = new SaveFolder(await mkdtemp(join(tmpdir(), 'kubelab-undo-')));
  t.after(() => rm(join(saves.path, '..'), { recursive: true }));
  await mkdir(saves.path);
  const site: Site = {
    saves,
    access: () => Promise.resolve({ urls: [`http://127.0.0.1:${(etcd.address() as AddressInfo).port}`] }),
    nodes: () => Promise.resolve({ 'node-1': {} }),
    places: () => Promise.resolve([]),
    revive: () => assert.fail(),
    hold: () => assert.fail(),
  };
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
    const options = { onFailure: (problem: string) => assert.fail(problem), tell: () => undefined };
    const reset = () => (how === 'fails' ? Promise.reject(new Error(how)) : Promise.resolve({}));
    const running = withUndo(site, target, options, reset);
    await (how === 'fails' ? assert.rejects(running, /fails/) : running);
    const found = await Promise.all((await saves.names()).map((one) => saves.read(one)));
    assert.deepEqual(Object.fromEntries(found.map((one) => [one.name, one.revision])), expected);
  }
});
