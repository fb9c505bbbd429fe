/**
 * Compares each object's watch events on two API servers. No controllers run, so the events depend only on
 * the API server.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { startEnvtest } from '../support/envtest.ts';
import { execute, must, ROOT } from '../support/lab.ts';
import { UPSTREAM_DIR, withoutUpstream } from '../support/upstream.ts';
import { Connection } from './connection.ts';
import { knownDifference } from './differences.ts';
import { differencesOf, lineOf } from './facts.ts';
import { builtInGroups, customGroups, prepare } from './watch/groups.ts';
import { observe } from './watch/observe.ts';

async function connect(
  t: TestContext,
  ...server: [assets: string, more?: Parameters<typeof startEnvtest>[2]]
): Promise<Connection> {
  const { url, ca, addUser } = await startEnvtest(t, ...server);
  const api = new Connection(url, { ca, ...(await addUser('admin', ['system:masters'])) });
  t.after(() => api.close());
  await prepare(api);
  return api;
}

test('watch events match those of Kubernetes', { skip: withoutUpstream }, async (t) => {
  const assets = must('kubelab envtest', await execute(`${ROOT}/kubelab`, ['envtest'])).trimEnd();
  // Without these flags kube-apiserver needs a default route.
  const apiserver = ['--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none'];
  const [kubelab, upstream] = await Promise.all([
    connect(t, assets),
    connect(t, UPSTREAM_DIR, { apiserver, isUpstream: true }),
  ]);

  for (const [name, group] of [...builtInGroups(), ...customGroups()])
    await t.test(name, async (each) => {
      const facts = await Promise.all([observe(kubelab, group), observe(upstream, group)]);
      each.diagnostic(`${Object.keys(group.cases).length} cases, ${facts[1].size} facts`);
      const unknown = differencesOf(`watch ${name}`, ...facts).filter(
        (one) => knownDifference(one) === undefined,
      );
      assert.ok(
        unknown.length === 0,
        `not in tests/beside/differences.ts:\n${unknown.map(lineOf).join('\n')}`,
      );
    });
});
