import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { UsageError } from '@kubelab/component-base';
import { LabFolder } from '@kubelab/lab';
import { planLab } from '@kubelab/lab/plan';
import { testAllocator } from '@kubelab/lab/testing';
import { withStartHint } from './rejected-config.ts';
import { readConfigFile } from './config-file.ts';
import { requestOf } from './request.ts';

test('if a configuration file is rejected but its lab already exists, the error explains how to start the lab', async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
  t.after(() => rm(home, { recursive: true }));
  process.env['KUBELAB_HOME'] = home;
  const path = join(home, 'kind.yaml');
  const patch = "{kind: ClusterConfiguration, apiServer: {extraArgs: {allow-privileged: 'false'}}}";
  await writeFile(path, JSON.stringify({ kind: 'Cluster', name: 'old', kubeadmConfigPatches: [patch] }));
  const hint = async () => {
    const error = await readConfigFile(path).catch((cause: unknown) =>
      withStartHint(cause, path, (name) => name ?? 'lab'),
    );
    assert.ok(error instanceof UsageError);
    assert.match(error.message, /privileged pods cannot be turned off/);
    return error.hint ?? '';
  };
  assert.equal(await hint(), 'remove the setting to create the cluster without it');
  const request = requestOf('old', {}, { notices: [] }, undefined);
  const plan = planLab({ ...request, driver: 'hollow' }, testAllocator());
  await new LabFolder('old').create({ version: 1, plan, down: [] });
  assert.match(await hint(), /^remove the setting .*, or run "kubelab start --name old"/);
});
