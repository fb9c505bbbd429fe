import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import { shownOutput } from '../docs/shown-output.ts';
import type { TestLab } from '../support/lab.ts';
import { job, podSpec, workload } from './objects.ts';

/**
 * A quick test of `kubelab why`. It checks each possible outcome once. For a problem, it also runs the
 * command that `why` suggests.
 */
export async function checkWhy(lab: TestLab): Promise<void> {
  const outcome = async (...words: string[]) =>
    JSON.parse(await lab.ok(['why', ...words, '-ojson'])) as {
      outcome: string;
      explanation: { next: string } | null;
    };
  const suspended = { ...job({}, { suspend: true }), metadata: { name: 'asked' } };
  await lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(suspended) });
  const { explanation } = await outcome('jobs.v1.batch', 'asked', '-n=default');
  const [, command = ''] = /`kubectl ([^`]+)`/.exec(explanation?.next ?? '') ?? [];
  await lab.kubectlOk(command.replaceAll("'", '').split(' '));
  await lab.kubectlOk(['wait', 'job/asked', '--for=condition=Complete', '--timeout=60s']);
  const { outcome: after, explanation: none } = await outcome('job/asked', '--namespace=');
  assert.deepEqual([after, none], ['healthy', null]);
  await lab.kubectlOk(['delete', 'job/asked']);
  assert.match(await lab.ok(['why', 'cm/kube-root-ca.crt']), /^kubelab has no rules for the kind ConfigMap/);
  await checkExample(lab);
}

/**
 * Checks that the README and the manual show what `why` really prints, apart from the pod's generated name.
 */
async function checkExample(lab: TestLab): Promise<void> {
  const spec = podSpec({ envFrom: [{ secretRef: { name: 'login' } }] });
  const shop = { ...workload('Deployment', spec), metadata: { name: 'shop' } };
  await lab.kubectlOk(['create', '-f', '-'], { input: JSON.stringify(shop) });
  await lab.kubectlOk(['create', 'namespace', 'staging']);
  await lab.kubectlOk(['-n', 'staging', 'create', '-f', '-'], { input: JSON.stringify(shop) });
  await lab.kubectlOk(['-n', 'staging', 'expose', 'deployment/shop', '--port=80']);
  const masked = (text: string) => text.replaceAll(/shop-\w+-\w+/g, 'POD');
  const examples = { 'README.md': 'why -n staging', 'docs/troubleshooting.md': 'why deployment/shop' };
  const isShown = async () => {
    for (const [page, command] of Object.entries(examples)) {
      const answer = masked(await lab.ok(command.split(' ')));
      assert.equal(masked(shownOutput(page, `./kubelab ${command}`)), answer, page);
    }
    return true;
  };
  await eventually('why prints the examples', isShown, 60_000, 500);
  await lab.kubectlOk(['delete', 'deployment/shop', 'namespace/staging']);
}

/** Checks that `why` and `trace` accept the same forms of arguments as kubectl. */
export async function checkArguments(lab: TestLab): Promise<void> {
  await lab.kubectlOk(['create', 'namespace', 'shop']);
  await lab.kubectlOk(['-n', 'shop', 'create', 'deployment', 'web', '--image=web']);
  await lab.kubectlOk(['-n', 'shop', 'rollout', 'status', 'deployment/web']);
  const name = await lab.kubectlOk(['-n', 'shop', 'get', 'pods', '-o', 'jsonpath={.items[0].metadata.name}']);
  assert.match(
    await lab.ok(['-n', 'shop', 'why', 'deploy', 'web']),
    /^Deployment web is healthy.*\n {2}examined: /,
  );
  assert.match(
    await lab.ok(['why', `shop/${name}`]),
    /^Pod web-\S+ is running and ready\.\n.*\n\nshop\/web-\S+ is on node-/,
  );
  for (const words of [['-A'], ['-n', 'shop']])
    assert.match(await lab.ok(['why', ...words]), /^Kubernetes reports no problem/);
  const json = JSON.parse(await lab.ok(['why', name, '-nshop', '--json'])) as {
    node: string;
    outcome: string;
  };
  assert.deepEqual([json.node.startsWith('node-'), json.outcome], [true, 'healthy']);

  await lab.kubectlOk(['config', 'set-context', '--current', '--namespace', 'shop']);
  try {
    assert.match(await lab.ok(['why', 'deployments.v1.apps/web']), /is healthy/);
    await eventually(
      'the trace',
      async () => 'spans' in JSON.parse(await lab.ok(['trace', 'deploy', 'web', '--json'])),
    );
  } finally {
    await lab.kubectlOk(['config', 'set-context', '--current', '--namespace', 'default']);
  }

  const errors = [
    [['why', 'pod/nosuch'], 1, /Pod default\/nosuch not found\n/],
    [['why', '-n', 'nosuch'], 1, /Namespace nosuch not found/],
    [['why', 'pod/x', '-A'], 2, /cannot be combined/],
    [['why', 'node-1'], 1, /Pod default\/node-1 not found\. For another kind, write <kind>\/node-1/],
    [['why', 'deplyment/web'], 1, /doesn't have a resource type "deplyment"; did you mean "deployment"/],
    [['why', 'deploy/web', '-o', 'yaml'], 2, /one of text, json/],
    [['trace', 'deploy/a', 'deploy/b'], 2, /does not identify a single object/],
    [['status', '-o', 'json'], 2, /unknown flag: -o\n/],
  ] as const;
  for (const [words, code, message] of errors) {
    const result = await lab.kubelab(words);
    assert.match(result.stderr, message);
    assert.equal(result.code, code);
  }
}
