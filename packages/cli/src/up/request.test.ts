import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, test } from 'node:test';
import { readConfigFile } from './request.ts';

const folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
after(() => rm(folder, { recursive: true }));

async function read(text: string) {
  await writeFile(join(folder, 'lab.yaml'), text);
  return readConfigFile(join(folder, 'lab.yaml'));
}

test("relative paths start at a lab's file, and in kind's file at the working folder", async () => {
  const mounts = '[{hostPath: data, containerPath: /data}]';
  const pathOf = async (text: string) => (await read(text)).nodes?.[0]?.mounts?.[0]?.hostPath;
  assert.equal(await pathOf(`nodes: [{mounts: ${mounts}}]`), join(folder, 'data'));
  assert.equal(await pathOf(`{kind: Cluster, nodes: [{extraMounts: ${mounts}}]}`), resolve('data'));
});

test("a lab's file past a limit is refused with that limit", async () => {
  await assert.rejects(read('#'.repeat(2 ** 20 + 1)), /lab\.yaml is larger than 1 MiB/);
  await assert.rejects(read('['.repeat(1000)), /lab\.yaml is nested deeper than 100 levels/);
  await assert.rejects(read('\n'.repeat(200_001)), /lab\.yaml has more than 200000 words and signs/);
  await assert.rejects(read(`[&a x, ${'*a, '.repeat(1001)}]`), /lab\.yaml has more than 1000 aliases/);
});
