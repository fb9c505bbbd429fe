import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Attributes } from '../../contracts/admission.ts';
import { forbiddenStatus } from './access-guard.ts';

const onNode = (...values: string[]) => ({ key: 'metadata.name', operator: 'In', values });

/**
 * Whether a driver's pod on `node-1`, with only the permission for its own node, may write a device's status.
 */
async function mayWrite(
  nodeSelectorTerms: object[],
  name = 'system:serviceaccount:default:driver',
): Promise<boolean> {
  const allocation = { nodeSelector: { nodeSelectorTerms } };
  const attributes = {
    verb: 'update',
    namespace: 'default',
    resource: { group: 'resource.k8s.io', version: 'v1' },
    user: { name, groups: [], extra: { 'authentication.kubernetes.io/node-name': ['node-1'] } },
    old: { status: { allocation } },
    object: { status: { allocation, devices: [{ driver: 'gpu', pool: 'p', device: 'd' }] } },
  } as unknown as Attributes;
  const authorize = async ({ verb }: { verb: string }) => ({
    allowed: verb === 'associated-node:update',
    reason: '',
  });
  const deps = { isGranular: true, authorizer: { authorize } } as unknown as Parameters<
    typeof forbiddenStatus
  >[1];
  return (await forbiddenStatus(attributes, deps)).length === 0;
}

test("a node's device driver may write the status of a claim only if the claim is allocated on exactly that node", async () => {
  const own = { matchFields: [onNode('node-1')] };
  assert.equal(await mayWrite([own]), true);
  assert.equal(await mayWrite([own], 'jane'), false);

  for (const terms of [
    [],
    [{ matchFields: [onNode('node-2')] }],
    [own, { matchFields: [onNode('node-2')] }],
    [{ matchFields: [onNode('node-1', 'node-2')] }],
    [{ matchFields: [onNode('node-1'), onNode('node-2')] }],
    [{ matchFields: [{ ...onNode('node-1'), operator: 'NotIn' }] }],
    [{ matchFields: [{ ...onNode('node-1'), key: 'other' }] }],
    [{ ...own, matchExpressions: [{ key: 'zone', operator: 'Exists' }] }],
  ])
    assert.equal(await mayWrite(terms), false, JSON.stringify(terms));
});
