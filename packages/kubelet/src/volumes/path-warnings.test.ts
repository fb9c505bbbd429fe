import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PodObject } from '../core/types.ts';
import { cniPathWarner, userPathWarner } from './path-warnings.ts';

const mounts = (mount: object = {}) => ({ volumeMounts: [{ name: 'v', ...mount }] });

test("only an empty folder at the path of a user's files causes a hint about mounts", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'path-warnings-'));
  const eventsOf = async (path: string, folders?: RegExp) => {
    const events: string[] = [];
    const warn = userPathWarner((_pod, ...words) => void events.push(words.join(' ')), folders);
    await warn({} as PodObject, { name: 'v' }, path);
    return events.join();
  };

  assert.match(await eventsOf(folder.path, /path-warnings-/), /^Warning HostPathEmpty .* "mounts"/);
  assert.equal(await eventsOf(folder.path), '');
  await writeFile(join(folder.path, 'file'), '');
  for (const path of [folder.path, join(folder.path, 'file')])
    assert.equal(await eventsOf(path, /path-warnings-/), '');
});

test('a pod that can write to a CNI folder is told to use containerd', async () => {
  const eventsOf = async (path: string, mount?: object) => {
    const events: string[] = [];
    const warn = cniPathWarner((_pod, ...words) => void events.push(words.join(' ')));
    await warn({ spec: { containers: [mounts(mount)] } } as unknown as PodObject, { name: 'v' }, path);
    return events.join();
  };

  for (const path of ['/etc/cni', '/etc/cni/net.d', '/opt/cni/bin'])
    assert.match(await eventsOf(path), /^Warning CNIPluginIgnored .* --runtime containerd$/);
  for (const path of ['/', '/etc', '/opt/cni2']) assert.equal(await eventsOf(path), '');
  assert.equal(await eventsOf('/etc/cni/net.d', { readOnly: true }), '');
});
