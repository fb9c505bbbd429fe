import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { UPSTREAM_DIR, withoutUpstream } from '../support/upstream.ts';
import { Cluster } from './cluster.ts';
import { knownDifference, OPEN } from './differences.ts';
import { lineOf } from './facts.ts';
import { access } from './scenarios/access.ts';
import { api } from './scenarios/api.ts';
import { batch } from './scenarios/batch.ts';
import { servicesAndClaims } from './scenarios/services-and-claims.ts';
import { workloads } from './scenarios/workloads.ts';
import { Stage } from './stage.ts';

/** Scenarios mostly wait, so several are played at once. */
const AT_ONCE = 6;

suite('a lab beside Kubernetes', { skip: withoutUpstream, concurrency: AT_ONCE }, () => {
  if (withoutUpstream !== false) return;
  const [kubelab, upstream] = [new Cluster('beside-kubelab'), new Cluster('beside-upstream')];
  before(async () => {
    await kubelab.start([]);
    await upstream.start(['--upstream=all', `--upstream-dir=${UPSTREAM_DIR}`]);
  });
  after(() => Promise.all([kubelab.remove(), upstream.remove()]));

  for (const [name, play] of Object.entries({
    ...batch,
    ...workloads,
    ...servicesAndClaims,
    ...access,
    ...api,
  }))
    test(name, async (t) => {
      const stage = new Stage(name, kubelab, upstream);
      const unfinished: string[] = [];
      await stage.open();
      await play(stage).catch((error: unknown) => unfinished.push(String(error)));
      await stage.close();
      const known = stage.differences.map(knownDifference);
      t.diagnostic(`${stage.compared} facts`);
      for (const open of OPEN.filter((each) => known.includes(each)))
        t.diagnostic(`open difference: ${open.reason}`);
      const lines = [
        ...stage.differences.filter((_, i) => known[i] === undefined).map(lineOf),
        ...unfinished,
      ];
      assert.ok(lines.length === 0, `not in tests/beside/differences.ts:\n${lines.join('\n')}`);
    });
});
