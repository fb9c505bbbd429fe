import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KIND_HEADER, KindCaller } from './support/kind.ts';
import { ownName } from './support/lab.ts';

test('a script that calls kind creates, uses and deletes a cluster', { timeout: 300_000 }, async () => {
  await using caller = new KindCaller('hollow');
  const name = ownName('1.36-with-a-name-longer-than-that-of-a-lab');
  const env = { KIND_CLUSTER_NAME: name };
  await caller.output('kubelab kind --install bin');

  const input = `${KIND_HEADER}nodes: [{role: control-plane}, {role: worker}, {role: worker}]`;
  const created = await caller.run('kind create cluster --config - --image kindest/node:v1.30.0', {
    env,
    input,
  });
  assert.deepEqual([created.code, created.stdout], [0, ''], created.stderr);
  assert.match(created.stderr, /^WARNING: --image kindest\/node:v1.30.0 is ignored/m);

  const nodes = ['control-plane', 'worker', 'worker2'].map((role) => `${name}-${role}\n`).join('');
  assert.equal(await caller.output('kind get clusters; kind get nodes', { env }), `${name}\n${nodes}`);
  assert.equal(
    await caller.output('kubectl config current-context; kubectl get nodes -o name | cut -d / -f 2'),
    `kind-${name}\n${nodes}`,
  );
  assert.deepEqual(await caller.run('kind create cluster', { env }), {
    code: 1,
    stdout: '',
    stderr: `ERROR: failed to create cluster: node(s) already exist for a cluster with the name "${name}"\n`,
  });

  assert.deepEqual(await caller.run('kind -q delete clusters --all'), { code: 0, stdout: '', stderr: '' });
  assert.deepEqual(await caller.run('kind get clusters; kubectl config get-contexts -o name; ls labs'), {
    code: 0,
    stdout: '',
    stderr: 'No kind clusters found.\n',
  });
});
