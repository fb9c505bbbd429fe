/** Creates and starts the lab for lessons, and gives the lesson player access to its operations. */
import { realpath } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { errorMessage, harmless, UsageError } from '@kubelab/component-base';
import {
  LabFolder,
  type MemberStatus,
  openFolder,
  type OpenLab,
  operate,
  requireMember,
  setDown,
} from '@kubelab/lab';
import { takeCreationLock } from '@kubelab/lab/folder';
import { describeLab, LESSON_NODES, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { findProgram } from '@kubelab/lab/processes';
import { FIRST_READY } from '@kubelab/lab/saves';
import { ensureTutor, firstMachine, type Host, type Lesson, readPlace } from '@kubelab/learn';
import { otherVersion } from '../cluster/running-version.ts';
import { installOnNodes, NODE_TOOLS } from '../kubectl/on-nodes.ts';
import { provideKubectl } from '../kubectl/provide.ts';
import type { Reporter } from '../reporter.ts';
import { asCalled, terminalReporter, warn } from '../terminal.ts';
import { THIS_COMMAND } from '../this-command.ts';
import { isSystemdName, requireSuitable } from './choose-lab.ts';
import { requireConsent } from './consent.ts';
import { isWithinLesson } from './show.ts';

export interface LessonLabOptions {
  readonly name: string;
  readonly driver: string | undefined;
  readonly timings?: string | undefined;
  readonly yes: boolean;
  readonly reporter?: Reporter;
}

const READY_MS = 180_000;
const BROKEN_MS = 60_000;
const POLL_MS = 200;
/** Messages go to stderr, so that stdout contains only the lesson's text. */
const TO_STDERR: Reporter = { ...terminalReporter(), info: warn };
/**
 * In the ordinary lab, the control plane runs outside the nodes, so that lessons can break an etcd cluster.
 */
const ORDINARY = { init: 'kubelab', 'control-plane': 'processes', etcd: 3 } as const;

/**
 * Opens the lab with this name, or returns undefined if it does not exist. Throws if the lab was not created
 * for lessons, because a lesson would reset it.
 */
export async function findLessonLab({ name, driver }: LessonLabOptions): Promise<OpenLab | undefined> {
  const folder = new LabFolder(name);
  if ((await folder.read()) === undefined) return undefined;
  const lab = await openFolder(folder);
  if (!describeLab(lab.plan).hasControlPlane || !lab.plan.isForLessons)
    throw new UsageError(
      `lab "${name}" was not created for lessons, and a lesson would reset it`,
      'choose another --name',
    );
  if (driver !== undefined && driver !== lab.plan.driver)
    throw new UsageError(
      `lab "${name}" runs on the ${lab.plan.driver} driver`,
      `run "kubelab down --name ${name}" to delete it; your progress is kept`,
    );
  return lab;
}

/**
 * Creates the lab if it does not exist, and starts it if it is stopped. Members that a lesson has killed stay
 * down, except the dashboard. If any of `lessons` need consent, the user is asked first.
 */
export async function runningLab(
  options: LessonLabOptions,
  lessons: readonly Lesson[] = [],
): Promise<OpenLab> {
  const { reporter: report = TO_STDERR } = options;
  const known = await findLessonLab(options);
  if (known !== undefined) await requireConsent(lessons, known.plan.driver, options.yes);
  const lab = known ?? (await planLessonLab(options, lessons));
  const node = requireMember(lab.plan, LESSON_NODES[0]);
  const states = await lab.driver.status(lab);
  const state = states.get(node.name)?.state ?? 'down';
  if (otherVersion(lab.plan, states) === undefined) {
    if (state === 'paused') await lab.driver.resume(lab, node);
    const isPartlyUp =
      lab.state.down.length > 0 && [...states.values()].some((each) => each.state !== 'down');
    if (state !== 'down' || isPartlyUp) {
      await startDashboard(lab, states, report);
      return state === 'down' ? startNode(lab, node, report) : lab;
    }
  }

  report.info(`Starting the lab "${lab.plan.name}" for lessons. The first start takes the longest.`);
  await setDown(lab, () => []);
  // Tolerate a failed startup during a lesson. The lesson may have broken a kubelet or the control plane, and
  // the learner still needs the terminal and the checks.
  const mayBeBroken = describeLab(lab.plan).hasSystemd && readPlace(lab.folder) !== undefined;
  const { bringUp } = await import('../operations/start.ts');
  await bringUp(lab, report, mayBeBroken ? BROKEN_MS : undefined).catch(async (error: unknown) => {
    if (!mayBeBroken || (await lab.driver.status(lab)).get(node.name)?.state !== 'running') throw error;
    report.warn(`warning: ${errorMessage(error)}`);
    await startNode(lab, node, report);
  });
  return openFolder(lab.folder);
}

async function startDashboard(
  lab: OpenLab,
  states: ReadonlyMap<string, MemberStatus>,
  report: Reporter,
): Promise<void> {
  for (const member of membersOf(lab.plan, 'dashboard')) {
    const { state, isCut = false } = states.get(member.name) ?? {};
    if (isCut) await operate(lab, [member], 'reconnect');
    if (state === 'running' || state === 'restarting') continue;
    report.info(`Starting ${member.name}, which shows the lesson.`);
    await (await import('../operations/restart.ts')).startAndAwait(lab, [member], report);
  }
}

/**
 * Starts only the node that runs the terminal. It does not wait for Ready, because the lesson may have
 * stopped the API server.
 */
async function startNode(lab: OpenLab, node: MemberPlan, report: Reporter): Promise<OpenLab> {
  report.info(`Starting ${node.name}, which runs the lesson's terminal and checks.`);
  await (await import('../operations/start.ts')).startMembers(lab, [node]);
  const machine = firstMachine(lab);
  if (machine === undefined) return openFolder(lab.folder);
  const untilMs = performance.now() + READY_MS;
  // Wait for the node's main process, because commands fail until it is running.
  while (!(await machine.isUsable().catch(harmless('it is retried until the timeout')))) {
    if (performance.now() > untilMs)
      throw new Error(`${node.name} did not start: see "kubelab logs ${node.name} --name ${lab.plan.name}"`);
    await delay(POLL_MS);
  }
  return openFolder(lab.folder);
}

/**
 * Starts the process that serves the lesson to the dashboard, unless it is running. It exits when the lab
 * stops.
 */
export function resumeTutor({ folder, plan }: OpenLab): void {
  ensureTutor(folder, [...THIS_COMMAND, 'learn', '--tutor', `--name=${plan.name}`]);
}

export function hostOf(lab: OpenLab, options: LessonLabOptions): Host {
  const { yes, reporter: report = TO_STDERR } = options;
  return {
    tell: (text) => void process.stderr.write(asCalled(text)),
    async approve(lesson) {
      const isRestart = readPlace(lab.folder)?.folder === lesson.folder;
      if (!isRestart) await requireSuitable(lab, lesson, options);
      // Do not ask for consent if the current lesson is restarted from inside the lab, because the same
      // scripts have already run.
      if (!isRestart || !isWithinLesson()) await requireConsent([lesson], lab.plan.driver, yes);
    },
    async install(programs) {
      // Always install crictl on systemd nodes. A learner who repairs a node may want it, even if the
      // lesson's solution does not use it.
      const tools = NODE_TOOLS.filter((tool) =>
        tool === 'crictl' ? describeLab(lab.plan).hasSystemd : programs.includes(tool),
      );
      if (tools.length === 0) return;
      for (const problem of await installOnNodes(lab, tools, { consent: yes ? 'yes' : 'ask' }))
        report.warn(`warning: ${problem}`);
    },
    startTutor: () => resumeTutor(lab),
    async reset() {
      const { resetToSave } = await import('../operations/reset.ts');
      // Do not report what the reset repaired, because the previous lesson broke it on purpose.
      await resetToSave(lab.plan.name, { save: FIRST_READY }, report);
    },
    async programs() {
      // The node image already contains these programs.
      if (!describeLab(lab.plan).usesHostPrograms) return {};
      const kubectl = (await findProgram('kubectl')) ?? (await provideKubectl(lab, yes));
      return { node: process.execPath, kubectl: await realpath(kubectl) };
    },
  };
}

async function planLessonLab(
  { name, driver: wanted, timings, yes, reporter: report = TO_STDERR }: LessonLabOptions,
  lessons: readonly Lesson[],
): Promise<OpenLab> {
  const [{ requestOf }, { likeConfig }, { usableDriver }, { chooseRuntime }, { createLab }] =
    await Promise.all([
      import('../up/request.ts'),
      import('../up/core/like.ts'),
      import('../up/choose-driver.ts'),
      import('../up/choose-runtime.ts'),
      import('../operations/up.ts'),
    ]);
  const folder = new LabFolder(name);
  await folder.requireOwn();
  const kubeadm = likeConfig('kubeadm');
  // As on Killercoda, pods can run on both nodes, and the control plane requests little.
  const nodes = kubeadm.nodes?.map(({ taints: _, ...node }) => node);
  const flags = { driver: wanted, timings, ...(!isSystemdName(name) && ORDINARY) };
  const asked = requestOf(name, flags, { ...kubeadm, nodes, conventions: undefined }, undefined);
  // A lesson can be read on hollow nodes. It says that they run nothing, and none of its checks passes there.
  const { driver, gaps } = await usableDriver(asked.driver, { mayInstall: yes, allowsHollow: true, report });
  await requireConsent(lessons, driver, yes);
  const runtime = asked.runtime ?? (await chooseRuntime(driver, report.info));
  const request = { ...asked, driver, runtime, isForLessons: true };
  await using _lock = await takeCreationLock(folder, report.info);
  if (await folder.isLab()) throw new Error(`another command has just created lab "${name}": try again`);
  return await createLab(folder, request, { gaps }, (notice) => report.warn(`warning: ${notice}`));
}
