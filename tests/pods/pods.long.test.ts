/**
 * Runs the same generated pods on kubelab's kubelet and on a real one, and compares their states, their
 * events and what their containers see. docs/internals/testing.md explains the setup and the variables.
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, type TestContext, test } from 'node:test';
import { loadKubeconfig } from '@kubelab/client';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { Cluster } from './cluster.ts';
import { compare, type Verdict } from './compare.ts';
import { factsOf } from './facts.ts';
import { writeImages } from './images.ts';
import { referenceRun } from './reference.ts';
import { run } from './run.ts';
import { generate, type Scenario } from './scenario.ts';
import { TestLab } from '../support/lab.ts';

// Many generated pods fail on purpose.
expectWarnings(FAILING_PODS);

const {
  KUBELAB_TEST_KUBECONFIG = '',
  KUBELAB_PODS_SEED = '1',
  KUBELAB_PODS_COUNT = '300',
  KUBELAB_PODS_ONLY = '.*',
  KUBELAB_PODS_AT_ONCE = '12',
  KUBELAB_PODS_FOLDER,
} = process.env;
const SMALL = ['--driver', 'netns', '--nodes', '1', '--etcd', '1', '--apiservers', '1'];

const only = new RegExp(`\\b(${KUBELAB_PODS_ONLY})\\b`);
const scenarios = Array.from({ length: Number(KUBELAB_PODS_COUNT) }, (_, index) =>
  generate(Number(KUBELAB_PODS_SEED), index),
).filter(({ index, title }) => only.test(`${index} ${title}`));

const clusterOf = async (kubeconfig: string) =>
  new Cluster(await loadKubeconfig(kubeconfig, { userAgent: 'test' }));

suite('generated pods', {
  skip:
    KUBELAB_TEST_KUBECONFIG === ''
      ? 'KUBELAB_TEST_KUBECONFIG is not set'
      : process.getuid?.() !== 0 && 'the netns driver needs root',
}, () => {
  const folder = KUBELAB_PODS_FOLDER ?? mkdtempSync(join(tmpdir(), 'kubelab-pods-'));
  let kubernetes: Cluster;
  before(async () => {
    assert.ok(scenarios.length > 0, 'no pod is selected');
    mkdirSync(folder, { recursive: true });
    kubernetes = await clusterOf(KUBELAB_TEST_KUBECONFIG);
    await kubernetes.open();
  });
  after(async () => {
    if (KUBELAB_PODS_FOLDER === undefined) rmSync(folder, { recursive: true });
    await kubernetes?.close();
  });

  for (const runtime of ['containerd', 'docker'])
    test(`at most 1 % behave differently on ${runtime} than in Kubernetes`, async (t) => {
      const kubelab = await startLab(t, runtime);
      const runBoth = async (scenario: Scenario, round: number) => {
        const [ours, theirs] = await Promise.all([
          run(kubelab, scenario),
          referenceRun(kubernetes, scenario, round, folder),
        ]);
        writeFileSync(
          join(folder, `${scenario.index}-${runtime}-${round}.json`),
          JSON.stringify({ scenario, ...ours }),
        );
        return [factsOf(ours), factsOf(theirs)] as const;
      };
      const verdicts = new Map<Scenario, Verdict>();
      const queue = scenarios.values();
      const work = async () => {
        for (const scenario of queue)
          verdicts.set(scenario, await compare((round) => runBoth(scenario, round), runtime));
      };
      await Promise.all(Array.from({ length: Number(KUBELAB_PODS_AT_ONCE) }, work));
      const different = report(t, verdicts);
      assert.ok(different <= scenarios.length / 100, `${different} of ${scenarios.length} pods differ`);
    });
});

async function startLab(t: TestContext, runtime: string): Promise<Cluster> {
  const lab = new TestLab('pods');
  let cluster: Cluster | undefined = undefined;
  t.after(async () => {
    try {
      await cluster?.close();
    } finally {
      await lab.remove();
    }
  });
  await lab.ok(['up', ...SMALL, '--runtime', runtime, '--timings', 'kubernetes'], { timeoutMs: 400_000 });
  const archive = join(lab.home, 'images.tar');
  await writeImages(archive);
  await lab.ok(['load', archive]);
  cluster = await clusterOf(lab.kubeconfig);
  await cluster.open();
  return cluster;
}

/** Prints the differences and the totals, and returns the number of pods that differ. */
function report(t: TestContext, verdicts: ReadonlyMap<Scenario, Verdict>): number {
  for (const [{ index, title }, { differences, occasional }] of verdicts) {
    for (const line of differences.slice(0, 10)) t.diagnostic(`pod ${index} (${title}): ${line}`);
    for (const line of occasional.slice(0, 3))
      t.diagnostic(`pod ${index} (${title}), in one run only: ${line}`);
  }
  const all = [...verdicts.values()];
  for (const [reason, { length }] of Map.groupBy(
    all.flatMap(({ excuses }) => [...excuses]),
    String,
  ))
    t.diagnostic(`${length} pods have an excused difference: ${reason}`);
  const different = all.filter(({ differences }) => differences.length > 0).length;
  const once = all.filter(({ differences, occasional }) => differences.length === 0 && occasional.length > 0);
  t.diagnostic(
    `${all.filter(({ runs }) => runs > 1).length} pods were run again; ${once.length} differed in one run only`,
  );
  t.diagnostic(`${different} of ${all.length} pods differ with seed ${KUBELAB_PODS_SEED}`);
  return different;
}
