import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import { BROKEN_OBJECTS, expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { UPSTREAM_DIR, withoutUpstream } from '../support/upstream.ts';
import { Cluster } from './cluster.ts';
import { knownDifference } from './differences.ts';
import { lineOf } from './facts.ts';
import { access } from './scenarios/access.ts';
import { admission } from './scenarios/admission.ts';
import { api } from './scenarios/api.ts';
import { autoscaling } from './scenarios/autoscaling.ts';
import { batch } from './scenarios/batch.ts';
import { commands } from './scenarios/commands.ts';
import { examples } from './scenarios/examples.ts';
import { severalNodes } from './scenarios/several-nodes.ts';
import { servicesAndClaims } from './scenarios/services-and-claims.ts';
import { tasks } from './scenarios/tasks.ts';
import { workloads } from './scenarios/workloads.ts';
import { type Scenarios, Stage } from './stage.ts';

// The scenarios create broken objects on purpose.
expectWarnings(FAILING_PODS, BROKEN_OBJECTS);

// Scenarios mostly wait, so several run at once, except for those that change nodes.
playBeside({ nodes: 1, atOnce: 6 }, [
  autoscaling,
  batch,
  workloads,
  servicesAndClaims,
  access,
  admission,
  api,
  examples,
  commands,
  tasks,
]);
playBeside({ nodes: 3, atOnce: 1 }, [severalNodes]);

function playBeside(
  { nodes, atOnce }: { nodes: number; atOnce: number },
  groups: readonly Scenarios[],
): void {
  suite(`a lab compared with Kubernetes, with --nodes ${nodes}`, {
    skip: withoutUpstream,
    concurrency: atOnce,
  }, () => {
    let [kubelab, upstream]: Cluster[] = [];
    before(async () => {
      [kubelab, upstream] = [new Cluster('beside-kubelab'), new Cluster('beside-upstream')];
      await kubelab.start([`--nodes=${nodes}`]);
      await upstream.start([`--nodes=${nodes}`, '--upstream=all', `--upstream-dir=${UPSTREAM_DIR}`]);
    });
    after(() => Promise.all([kubelab?.remove(), upstream?.remove()]));

    for (const [name, play] of groups.flatMap((group) => Object.entries(group)))
      test(name, async (t) => {
        const stage = new Stage(name, must(kubelab), must(upstream));
        const unfinished: string[] = [];
        await stage.open();
        await play(stage).catch((error: unknown) => unfinished.push(String(error)));
        await stage.close();
        t.diagnostic(`${stage.compared} facts`);
        const unknown = stage.differences.filter((each) => knownDifference(each) === undefined);
        const lines = [...unknown.map(lineOf), ...unfinished];
        assert.ok(lines.length === 0, `not in tests/beside/differences.ts:\n${lines.join('\n')}`);
      });
  });
}
