import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Node } from '@kubelab/api';
import { failing } from '@kubelab/client/testing';
import { startHarness } from '../testing/harness.ts';
import { CidrSet } from './cidr-set.ts';
import { nodeIpamController } from './controller.ts';

const start = (nodes: Record<string, string | undefined>, clusterCidr = '10.244.0.0/16', nodeMaskSize = 24) =>
  startHarness(
    (deps) => [
      nodeIpamController(deps, {
        'cluster-cidr': clusterCidr,
        'service-cluster-ip-range': '',
        'node-cidr-mask-size': nodeMaskSize,
        'node-cidr-mask-size-ipv4': undefined,
        'node-cidr-mask-size-ipv6': 64,
      }),
    ],
    {
      prepare: (client) => {
        for (const [name, podCIDR] of Object.entries(nodes)) {
          client.seed(Node, {
            metadata: { name },
            spec: podCIDR === undefined ? {} : { podCIDR, podCIDRs: [podCIDR] },
          });
        }
      },
    },
  );

test('IPAM-1 IPAM-2 each node gets its own pod CIDR; existing assignments are kept and not reused', async (t) => {
  const { client, quiet, stop } = await start({ a: '10.244.1.0/24', b: undefined, c: undefined });
  t.after(stop);
  const cidrs = () => client.objects(Node).map((node) => node.spec.podCIDR);
  assert.deepEqual(cidrs(), ['10.244.1.0/24', '10.244.0.0/24', '10.244.2.0/24']);
  assert.deepEqual(client.find(Node, 'b')?.spec.podCIDRs, ['10.244.0.0/24']);
  client.seed(Node, { metadata: { name: 'd' }, spec: {} });
  await quiet();
  assert.equal(client.find(Node, 'd')?.spec.podCIDR, '10.244.3.0/24');
});

test('IPAM-1 the pod CIDR of a failed write is kept for its node, because the write may have taken effect', async (t) => {
  const { client, quiet, pass, stop } = await start({});
  t.after(stop);
  client.intercept(failing({ verb: 'patch', resource: 'nodes' }));
  for (const name of ['a', 'b']) {
    client.seed(Node, { metadata: { name }, spec: {} });
    await quiet();
  }
  await pass(1000);
  assert.deepEqual(
    client.objects(Node).map((node) => node.spec.podCIDR),
    ['10.244.0.0/24', '10.244.1.0/24'],
  );
});

test('with dual-stack ranges each node gets a pod CIDR of each family', async (t) => {
  const { client, stop } = await start({ a: undefined, b: undefined }, '10.244.0.0/16,fd00:10:244::/56');
  t.after(stop);
  assert.deepEqual(
    client.objects(Node).map(({ spec }) => [spec.podCIDR, spec.podCIDRs]),
    [
      ['10.244.0.0/24', ['10.244.0.0/24', 'fd00:10:244::/64']],
      ['10.244.1.0/24', ['10.244.1.0/24', 'fd00:10:244:1::/64']],
    ],
  );
});

test('when pod CIDRs run out, a node gets a CIDRNotAvailable event, and is assigned the next CIDR that is freed', async (t) => {
  const { client, quiet, events, stop } = await start(
    { a: undefined, b: undefined, c: undefined },
    '10.244.0.0/23',
  );
  t.after(stop);
  assert.equal(client.find(Node, 'c')?.spec.podCIDR, undefined);
  assert.equal(events.at(-1)?.message, 'Node c status is now: CIDRNotAvailable');
  client.removeNow(Node, 'a');
  await quiet();
  assert.equal(client.find(Node, 'c')?.spec.podCIDR, '10.244.0.0/24');
});

const cases: [cluster: string, mask: number, taken: string[], want: string | undefined][] = [
  ['10.244.0.0/16', 24, [], '10.244.0.0/24'],
  ['10.244.0.0/16', 24, ['10.244.0.0/24', '10.244.1.0/24'], '10.244.2.0/24'],
  ['10.244.0.0/16', 26, ['10.244.0.0/26'], '10.244.0.64/26'],
  ['10.244.0.0/24', 24, ['10.244.0.0/24'], undefined],
  ['10.244.0.0/16', 24, ['192.168.0.0/24', 'nonsense'], '10.244.0.0/24'],
  ['200.0.0.0/8', 24, ['200.0.0.0/24'], '200.0.1.0/24'],
  ['10.244.0.0/16', 24, ['10.244.0.0/23'], '10.244.2.0/24'],
  ['10.244.0.0/16', 24, ['10.0.0.0/8'], undefined],
  ['fd00:10:244::/56', 64, ['fd00:10:244::/64', '10.244.0.0/24'], 'fd00:10:244:1::/64'],
];
for (const [cluster, mask, taken, want] of cases) {
  test(`the next free /${mask} in ${cluster} with [${taken.join(' ')}] taken is ${want}`, () => {
    assert.equal(new CidrSet(cluster, mask).firstFree(taken), want);
  });
}
