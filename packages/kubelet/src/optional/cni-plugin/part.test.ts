import assert from 'node:assert/strict';
import { mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Node } from '@kubelab/api';
import { cniPluginsOf, otherEnforcerOf, POLICY_ENFORCER } from '@kubelab/api/cni';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createPart, readCniPlugins } from './part.ts';

const list = (...types: string[]) => JSON.stringify({ plugins: types.map((type) => ({ type })) });

test('the first valid CNI configuration determines the plugins, and Multus is skipped', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  assert.deepEqual(await readCniPlugins(join(folder.path, 'missing')), []);
  for (const [name, text, wanted] of [
    ['99-last.conf', '{"type": "bridge"}', ['bridge']],
    ['10-flannel.conflist', list('flannel', 'portmap'), ['flannel', 'portmap']],
    ['09-disabled.conflist.bak', list('ptp'), ['flannel', 'portmap']],
    ['08-truncated.conflist', '{"plugins": [', ['flannel', 'portmap']],
    ['07-null.json', '{"plugins": [null, {"type": 1}]}', ['flannel', 'portmap']],
    ['05-chained.conflist', list('flannel', 'cilium-cni'), ['flannel', 'cilium-cni']],
    ['00-multus.conf', '{"type": "multus-shim"}', ['flannel', 'cilium-cni']],
  ] as const) {
    await writeFile(join(folder.path, name), text);
    assert.deepEqual(await readCniPlugins(folder.path), wanted, name);
  }
});

test('the Node shows the installed plugin until it is removed, and the user can override the enforcer', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
  const client = new FakeKubeClient({ clock: realClock });
  await client.create(Node, { metadata: { name: 'n1' }, spec: {} });
  const reporter = {
    get node() {
      return client.find(Node, 'n1');
    },
  };
  const config = join(folder.path, '10-net.conflist');
  await writeFile(config, list('calico', 'portmap'));
  const stop = new AbortController();
  const context = { client, clock: realClock, log: silentLogger, nodeName: 'n1', reporter };
  const running = createPart(context, folder.path).run?.(stop.signal);
  const choose = (name: string) =>
    client.patch(
      Node,
      { name: 'n1' },
      { metadata: { annotations: { [POLICY_ENFORCER]: name } } },
      { type: 'merge' },
    );
  try {
    await eventually('the plugin is reported', () => otherEnforcerOf(reporter.node) === 'Calico');
    assert.equal(otherEnforcerOf(await choose('kubelab')), undefined);
    await rm(config);
    await eventually('the annotation is removed', () => cniPluginsOf(reporter.node).length === 0);
    assert.equal(otherEnforcerOf(await choose('kube-router')), 'kube-router');
  } finally {
    stop.abort();
    await running;
  }
});
