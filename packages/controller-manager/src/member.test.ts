import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { serveObjects } from '@kubelab/client/testing';
import { type Logger, silentLogger, startMember } from '@kubelab/component-base';
import { controllerManager } from './member.ts';
import { podSpec } from './testing/harness.ts';

/** Starts the controller manager with all controllers. If any of them fails to stop, the test hangs. */
async function startWith(t: TestContext, replicas: number) {
  const labels = { app: 'web' };
  const metadata = { name: 'web', namespace: 'default', uid: 'web', resourceVersion: '1' };
  const spec = {
    replicas,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: podSpec },
  };
  const kubeconfig = await serveObjects(t, { replicasets: [{ metadata, spec }] });
  const planned = Promise.withResolvers<unknown>();
  const log: Logger = {
    ...silentLogger,
    info: (message, fields) => message === 'plan' && planned.resolve(fields?.['create']),
    child: () => log,
  };
  const argv = [`--kubeconfig=${kubeconfig}`, '--secure-port=0', '--leader-elect=false'];
  const member = await startMember(controllerManager, argv, { log });
  return { member, createCount: planned.promise };
}

test('two controller managers in one process each manage their own cluster, and stop cleanly', async (t) => {
  const both = await Promise.all([startWith(t, 1), startWith(t, 2)]);
  const counts = await Promise.all(both.map(({ createCount }) => createCount));
  for (const { member } of both) await member.stop();
  assert.deepEqual(counts, [1, 2]);
});
