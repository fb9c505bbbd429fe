import { setTimeout as delay } from 'node:timers/promises';
import type { Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, UsageError } from '@kubelab/component-base';
import { type OpenLab, openLab } from '@kubelab/lab';
import { describeLab, type LabPlan, membersOf } from '@kubelab/lab/plan';
import { SaveFolder } from '@kubelab/lab/saves';
import { DEMO_NAMESPACE, demoUrl, HOLLOW_DEMO } from '@kubelab/ui-common/demo';
import { demoText } from '@kubelab/ui-common/demo-manifests';
import { adminClient } from '../cluster/clients.ts';
import { defineCommand, toggle } from '../command.ts';
import { commandLines, nameFlag } from '../core/text.ts';
import { applyDemo, demoPods, demoState, missingPods, removeDemo } from '../demo/objects.ts';
import { failedVisit } from '../demo/visit.ts';
import { kubelabHere, tell } from '../terminal.ts';

const POLL_MS = 100;
const FIRST_SAVE_MS = 120_000;
/**
 * The minimum time between progress messages. If the demo starts faster than this, no progress is printed.
 */
const TELL_MS = 5000;
const WAIT_MS = 300_000;

export const demo = defineCommand({
  usage: 'demo [--remove | --print]',
  summary:
    'Deploys a small web application that needs no registry, waits until it responds, and prints its address.',
  flags: {
    remove: toggle(`delete the namespace ${DEMO_NAMESPACE} and everything in it`),
    print: toggle('only print the manifests'),
    wait: {
      type: 'duration',
      description: 'how long to wait for the demo to respond, or to be deleted (default 5m)',
    },
  },
  async run({ flags }) {
    if (flags.remove && flags.print) throw new UsageError('--remove and --print cannot be used together');
    if (flags.print) {
      process.stdout.write(await demoText());
      return;
    }
    const lab = await openLab(flags.name);
    using client = await adminClient(lab);
    const waitMs = flags.wait ?? WAIT_MS;
    await awaitApi(client, lab, waitMs);
    await (flags.remove ? remove(client, waitMs) : start(client, lab.plan, waitMs));
  },
});

async function start(client: KubeClient, plan: LabPlan, waitMs: number): Promise<void> {
  if ((await demoState(client)) === 'terminating')
    await until('the previous demo is still being deleted', waitMs, () => removeDemo(client));
  tell(`Starting the demo in the namespace ${DEMO_NAMESPACE}.`);
  const webPort = describeLab(plan).hasPodNetwork ? membersOf(plan, 'lb')[0]?.published.web : undefined;
  await applyDemo(client, webPort !== undefined);
  await until(
    'the demo is not responding',
    waitMs,
    async () => (await missingPods(client)) ?? (webPort === undefined ? undefined : failedVisit(webPort)),
  );
  tell(nextSteps(plan, await demoPods(client), webPort));
}

async function remove(client: KubeClient, waitMs: number): Promise<void> {
  if ((await demoState(client)) === 'absent') return tell('This lab has no demo.');
  await until('the demo is still being deleted', waitMs, () => removeDemo(client));
  tell('The demo and its data were deleted.');
}

/**
 * Fails immediately if the lab is stopped. Otherwise waits until the API server responds, because Docker
 * Compose may have started it only a moment ago.
 */
async function awaitApi(client: KubeClient, lab: OpenLab, waitMs: number): Promise<void> {
  const states = await lab.driver.status(lab);
  for (const kind of ['lb', 'apiserver'] as const) {
    const members = membersOf(lab.plan, kind).map(({ name }) => name);
    if (members.every((name) => (states.get(name)?.state ?? 'down') === 'down'))
      throw new Error(
        `${members[0]} is down, so the API is not responding: run "kubelab start${nameFlag(lab.plan)}" to start the lab`,
      );
  }
  await until('the API is not responding', waitMs, () => demoState(client).then(() => undefined));

  // A new Compose lab saves its initial state once its nodes are Ready, and the demo must not be part of
  // that.
  const saves = new SaveFolder(lab.folder.images);
  const untilMs = describeLab(lab.plan).managesMembers ? 0 : performance.now() + FIRST_SAVE_MS;
  while (performance.now() < untilMs && saves.isFirstDue) await delay(POLL_MS);
}

/**
 * Polls until `check` returns undefined. Until then, `check` returns a description of what is still missing.
 */
async function until(
  failure: string,
  waitMs: number,
  check: () => Promise<string | undefined>,
): Promise<void> {
  const startMs = performance.now();
  let told = { text: '', atMs: startMs };
  for (;;) {
    const missing = await check().catch(errorMessage);
    if (missing === undefined) return;
    const nowMs = performance.now();
    if (nowMs - startMs > waitMs)
      throw new Error(`${failure} after ${waitMs / 1000} s (use --wait to wait longer): ${missing}`);
    if (missing !== told.text && nowMs - told.atMs > TELL_MS) {
      tell(`  waiting: ${missing}`);
      told = { text: missing, atMs: nowMs };
    }
    await delay(POLL_MS);
  }
}

function nextSteps(plan: LabPlan, pods: readonly Pod[], webPort: number | undefined): string {
  const name = nameFlag(plan);
  const nodesOf = (app: string) => [
    ...new Set(
      pods.filter(({ metadata }) => metadata.labels?.app === app).map(({ spec }) => spec.nodeName ?? ''),
    ),
  ];
  const [victim] = nodesOf('counter');
  const page =
    webPort === undefined ? `${kubelabHere()} open svc/front -n ${DEMO_NAMESPACE}${name}` : demoUrl(webPort);
  const outcome =
    membersOf(plan, 'node').length > 1
      ? 'its pods are recreated on other nodes'
      : 'no other node can run its pods';
  return [
    `The demo is running: the frontend on ${nodesOf('front').toSorted().join(', ')}, the counter on ${victim}.`,
    '',
    ...(!describeLab(plan).hasContainers
      ? [`  ${HOLLOW_DEMO.replace('. ', '.\n  ')}`]
      : [`  ${page}`, '  shows which pod responds. Keep it open to see requests fail and recover:']),
    '',
    ...commandLines([
      [`${kubelabHere()} kill ${victim}${name} --watch`, outcome],
      [`${kubelabHere()} start ${victim}${name}`, 'start the node again'],
      [`${kubelabHere()} kubectl${name} get pods -n ${DEMO_NAMESPACE} -o wide`, 'show where the pods run'],
      [`${kubelabHere()} demo --print`, 'print the manifests, with comments'],
      [`${kubelabHere()} demo --remove${name}`, 'delete the demo'],
    ]),
  ].join('\n');
}
