/** Runs a sequence in a new lab and browser, and compares the page with the API after each step. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { errorMessage } from '@kubelab/component-base';
import { findBrowser } from '../../support/browser.ts';
import { DashboardLab, DEFINITIONS, deployment, go } from '../../support/dashboard-lab.ts';
import { Failure } from '../failure.ts';
import type { FailedRun, RunOptions } from '../run.ts';
import type { Kind } from '../verify.ts';
import { cordon, kill, travel } from './board-steps.ts';
import { checkPage } from './checks.ts';
import { generate } from './generate.ts';
import { Network } from './network.ts';
import { change, create, edit, remove, restart, rollBack, scale, visit } from './object-steps.ts';
import { CUSTOM_DEFINITIONS, CUSTOM_KINDS } from './objects.ts';
import { DEPLOYMENTS, MAPS, NAMESPACE, type Sequence, type Step } from './sequence.ts';
import { idOf, kindsOf, until, type World } from './world.ts';

export const DASHBOARD: Kind<Sequence> = {
  file: 'tests/sequences/dashboard/generated.long.test.ts',
  generate,
  // Each step opens the view that it needs, so any order is allowed.
  isValid: () => true,
  run: runSequence,
  unavailable: () => findBrowser() === undefined && 'no Chromium on PATH',
};

const STEPS: {
  readonly [Name in Step['do']]: (world: World, step: Step & { do: Name }) => Promise<unknown>;
} = {
  network: ({ network }, { is }) => network.set(is),
  open: ({ page }, { path }) => go(page, path),
  reload: ({ page }) => page.reload(),
  // The first entries of the history are the empty tab and the URL with the key.
  back: ({ page }) =>
    page.evaluate(`navigation.currentEntry.index > 1 && navigation.back().finished.then(() => true)`),
  'roll back': rollBack,
  delete: remove,
  scale,
  restart,
  edit,
  create,
  change,
  visit,
  cordon,
  kill,
  travel,
};

/** Shared by the whole process, because each lab needs a name of its own. */
let labCount = 0;

async function runSequence(
  sequence: Sequence,
  options: RunOptions,
): Promise<FailedRun<Sequence> | undefined> {
  const { checkout, ignored = [], logs } = options;
  const lab = new DashboardLab(`browse${++labCount}`);
  lab.checkout = checkout;

  try {
    const world = await setUp(lab, sequence);
    for (const [index, step] of sequence.steps.entries()) {
      const failure = ignored.includes(step.do) ? undefined : await take(world, step);
      if (failure === undefined || ignored.includes(failure.check)) continue;

      if (logs !== undefined) await world.page.screenshot({ path: join(logs, 'page.png') });
      const steps = sequence.steps.slice(0, index + 1);
      return {
        failure,
        sequence: { ...sequence, steps },
        transcript: steps.map((each) => JSON.stringify(each)),
      };
    }
    return undefined;
  } finally {
    await lab.remove();
  }
}

async function take(world: World, step: Step): Promise<Failure | undefined> {
  try {
    await (STEPS[step.do] as (world: World, step: Step) => Promise<unknown>)(world, step);
    await checkPage(world);
    return undefined;
  } catch (error) {
    return error instanceof Failure ? error : new Failure(step.do, errorMessage(error));
  }
}

async function setUp(lab: DashboardLab, { role }: Sequence): Promise<World> {
  await lab.up(['--light', '--driver=hollow', '--nodes=2', '--timings=lab']);
  await lab.api('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE } });
  await lab.api('POST', DEPLOYMENTS, deployment('web', 2));
  await lab.api('POST', MAPS, { metadata: { name: 'settings' }, data: { mine: 'none', theirs: 'none' } });
  for (const each of CUSTOM_DEFINITIONS) await lab.api('POST', DEFINITIONS, each);
  await lab.api('POST', '/apis/rbac.authorization.k8s.io/v1/clusterroles', {
    metadata: { name: 'view-examples', labels: { 'rbac.authorization.k8s.io/aggregate-to-view': 'true' } },
    rules: [
      { apiGroups: [CUSTOM_DEFINITIONS[0]?.spec.group], resources: ['*'], verbs: ['get', 'list', 'watch'] },
    ],
  });

  const page = await lab.open(role && (await lab.tokenFor(NAMESPACE, role)));
  const network = new Network();
  await network.attach(page);
  await page.reload();

  await until('the custom resources are served', async () => {
    const ids = (await kindsOf(lab)).map(idOf);
    assert.ok(CUSTOM_KINDS.every((id) => ids.includes(id)));
  });
  return { lab, page, network, role, kinds: await kindsOf(lab) };
}
