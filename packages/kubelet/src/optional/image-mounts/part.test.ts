import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PodObject } from '../../core/types.ts';
import { createPart } from './part.ts';

test("the node's files are mounted read-only, and only for the named images and namespace", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-mounts-'));
  const file = join(folder.path, 'mounts.json');
  const mounts = { 'localhost/coredns': { '/coredns': '/data/coredns' } };
  await writeFile(file, JSON.stringify({ namespace: 'kube-system', mounts }));
  let part = await createPart({ flags: { 'image-mounts-file': file } });
  const mountsOf = async (namespace: string, image: string) =>
    (await part.grant?.({ metadata: { namespace } } as PodObject, { name: 'c', image }))?.mounts ?? [];
  assert.deepEqual(await mountsOf('kube-system', 'localhost/coredns:v1'), [
    { containerPath: '/coredns', hostPath: '/data/coredns', readOnly: true, propagation: 'private' },
  ]);
  assert.deepEqual(await mountsOf('default', 'localhost/coredns:v1'), []);
  assert.deepEqual(await mountsOf('kube-system', 'registry.k8s.io/coredns/coredns:v1'), []);
  await writeFile(file, JSON.stringify({ mounts }));
  part = await createPart({ flags: { 'image-mounts-file': file } });
  assert.equal((await mountsOf('default', 'localhost/coredns:v1')).length, 1);
});
