import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NetworkPolicy, Node, Pod } from '@kubelab/api';
import { CNI_PLUGINS, POLICY_GAP } from '@kubelab/api/cni';
import { createInformerFactory } from '@kubelab/client';
import { FakeKubeClient } from '@kubelab/client/testing';
import { realClock as clock, seededRandom, silentLogger as log } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { Policies } from './policies.ts';
import { publishGap } from './policy-gap.ts';

test("POLICY-5 there are rules and warnings only while the node's CNI plugin does not enforce policies", async () => {
  const client = new FakeKubeClient({ clock });
  const metadata = { namespace: 'default', name: 'web' };
  const install = (types: string) =>
    client.patch(
      Node,
      { name: 'n1' },
      { metadata: { annotations: { [CNI_PLUGINS]: types } } },
      { type: 'merge' },
    );
  const isolate = (name: string) =>
    client.create(NetworkPolicy, { metadata: { ...metadata, name }, spec: { podSelector: {} } });
  await client.create(Node, { metadata: { name: 'n1' }, spec: {} });
  await client.create(Pod, { metadata, spec: { nodeName: 'n1', containers: [] } });
  client.mutate(Pod, 'default/web', (pod) => void (pod.status = { podIP: '10.244.0.2' }));
  await install('calico,portmap');
  await isolate('first');

  const scripts: string[] = [];
  const reported: string[] = [];
  const createInformers = () => createInformerFactory(client, { clock, random: seededRandom(1), log });
  const policies = new Policies({
    informers: createInformers(),
    createInformers,
    nodeName: 'n1',
    clock,
    log,
    apply: async (script) => void scripts.push(script),
    onPolicy: (policy) => void reported.push(policy.metadata.name),
  });
  const stop = new AbortController();
  try {
    await policies.start(stop.signal);
    await eventually('old rules are removed', () => scripts.length > 0);
    assert.doesNotMatch(scripts.join(), /drop/);
    await install('flannel,portmap');
    await eventually('the pod is isolated', () => /10\.244\.0\.2/.test(scripts.at(-1) ?? ''));
    await isolate('second');
    await eventually('the new policy is reported', () => reported.length > 0);
    assert.deepEqual(reported, ['second']);
    await install('cilium-cni');
    await eventually('the rules are removed', () => /delete table [^\n]*\s*$/.test(scripts.at(-1) ?? ''));
  } finally {
    stop.abort();
    await policies.stop();
  }
});

test('the Node has an annotation only while it cannot enforce policies', async () => {
  const client = new FakeKubeClient({ clock });
  await client.create(Node, { metadata: { name: 'n1' }, spec: {} });
  for (const gap of ['nftables is not available', undefined]) {
    const informers = createInformerFactory(client, { clock, random: seededRandom(1), log });
    const stop = new AbortController();
    publishGap({ client, informers, nodeName: 'n1', clock, log }, gap);
    informers.start(stop.signal);
    const annotation = async () =>
      (await client.get(Node, { name: 'n1' })).metadata.annotations?.[POLICY_GAP];
    await eventually(`the annotation is ${gap}`, async () => (await annotation()) === gap).finally(() =>
      stop.abort(),
    );
  }
});
