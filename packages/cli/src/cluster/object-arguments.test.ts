import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Read } from '@kubelab/inspect/why';
import type { DriverLab } from '@kubelab/lab';
import { ensurePki } from '@kubelab/lab/folder';
import { testPlan } from '@kubelab/lab/testing';
import { defineCommand } from '../command.ts';
import { commandFirst } from '../core/leading-flags.ts';
import { contextNamespace } from '../kubeconfig/current-context.ts';
import { findSubject, OBJECT_FLAGS, parseObject } from './object-arguments.ts';

test('the namespace flag is accepted in the same forms as in kubectl, before or after the command', async () => {
  const parse = async (line: string) => {
    let parsed = '';
    const [, ...rest] = commandFirst(line.split(' '));
    await defineCommand({
      usage: 'why',
      summary: '',
      flags: OBJECT_FLAGS,
      words: [1, 2],
      async run({ flags, words }) {
        parsed = [flags.namespace, ...Object.values(parseObject(words))].join(' ');
        return 0;
      },
    }).run(rest);
    return parsed;
  };
  for (const flag of ['-n up', '-nup', '-n=up', '--namespace up', '--namespace=up'])
    for (const line of [`${flag} why po/a`, `why ${flag} po a`, `why po ${flag} a`, `why po/a ${flag}`])
      assert.equal(await parse(line), 'up po a', line);
  await assert.rejects(parse('why po/a -o json'), { message: 'unknown flag: -o' });
  await assert.rejects(parse('why po/a -name x'), { hint: 'did you mean --name?' });
  await assert.rejects(parse('--json why po/a'), /flags must come after the command/);
  await assert.rejects(parse('-n shop'), /a command is missing/);
  for (const words of ['po', 'po/', '/a', 'po/a/b', 'po/a po/b', 'po/..'])
    await assert.rejects(parse(`why ${words}`), /does not identify a single object/);
});

test('a kind is found by each of its names, in any version of its group', async () => {
  const list = (name: string, kind: string) => ({
    resources: [{ name, kind, namespaced: true, shortNames: [name.slice(0, 2)] }],
  });
  const versions = ['v1', 'v1alpha1', 'v0'].map((version) => ({ groupVersion: `a.example.com/${version}` }));
  const documents: Record<string, unknown> = {
    '/apis': { groups: [{ versions }] },
    '/api/v1': list('pods', 'Pod'),
    '/apis/a.example.com/v1': list('news', 'New'),
    '/apis/a.example.com/v1alpha1': list('olds', 'Old'),
  };
  const read: Read = async <T>(path: string) => documents[path] as T;
  for (const kind of [
    'old',
    'Old',
    'olds',
    'ol',
    'olds.a',
    'old.a.example.com',
    'olds.v1alpha1.a.example.com',
  ])
    assert.equal((await findSubject(read, { kind, name: 'x' }, 'n')).version, 'v1alpha1', kind);
  for (const kind of ['olds.v1.a.example.com', 'olds.b', 'nothing'])
    await assert.rejects(
      findSubject(read, { kind, name: 'x' }, 'n'),
      /resource type[^]*not responding: a.example.com\/v0/,
    );
});

test("the namespace of the user's context is only used if that context points to the lab", async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-context-'));
  t.after(() => rm(folder, { recursive: true }));
  const config = async (file: string, server: string, namespace: string) => {
    const text = `current-context: c\r\ncontexts: [{name: c, context: {cluster: k, namespace: ${namespace}}}]\r\nclusters: [{name: k, cluster: {server: "${server}"}}]`;
    await writeFile(join(folder, file), `\uFEFF${text}`);
    return join(folder, file);
  };
  const lab = { folder: { path: folder, kubeconfig: join(folder, 'lab') }, plan: testPlan() } as DriverLab;
  await ensurePki(lab);
  await config('lab', 'https://127.0.0.1:6443', 'own');
  const merged = await config('merged', 'https://127.0.0.1:6443', 'shop');
  const other = await config('other', 'https://127.0.0.1:2', 'production');
  assert.equal(await contextNamespace(lab, [join(folder, 'absent'), merged]), 'shop');
  assert.equal(await contextNamespace(lab, [other, merged]), 'own');
  await config('lab', 'https://127.0.0.1:2', 'production');
  assert.equal(await contextNamespace(lab, [other]), undefined);
});
