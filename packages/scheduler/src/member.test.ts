import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { scheduler } from './member.ts';
import { newNode, newPod } from './testing/fixtures.ts';

async function startWith(t: TestContext, node: string) {
  const kubeconfig = await serveObjects(t, { nodes: [newNode(node)], pods: [newPod('web')] });
  const bound = Promise.withResolvers<unknown>();
  const log: Logger = {
    ...silentLogger,
    info: (message, fields) => message === 'bound' && bound.resolve(fields?.['node']),
  };
  const argv = [`--kubeconfig=${kubeconfig}`, '--secure-port=0', '--leader-elect=false'];
  const member = await startMember(scheduler, argv, { log });
  return { member, node: bound.promise };
}

test('two schedulers in one process independently schedule same-named pods in two clusters, and stop cleanly', async (t) => {
  const both = await Promise.all([startWith(t, 'a'), startWith(t, 'b')]);
  const nodes = await Promise.all(both.map(({ node }) => node));
  for (const { member } of both) await member.stop();
  assert.deepEqual(nodes, ['a', 'b']);
});
