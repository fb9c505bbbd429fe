import { UsageError } from '@kubelab/component-base';
import {
  discoverEngine,
  engineGaps,
  obstacleOf,
  refusal,
  threadedObstacle,
  WAKING_MS,
} from '@kubelab/lab/docker';
import { type NetnsProbe, probeNetns, tryNode } from '@kubelab/lab/netns';
import type { DriverName, Gap } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';
import { realNodesAdvice, reasonAgainstDocker, sharesKernel } from '../core/restrictions.ts';
import { EngineError } from '../core/up-errors.ts';
import { agrees, type Reporter } from '../reporter.ts';
import { offerPackages } from './apt.ts';
import { hollowAlarm } from './hollow-notice.ts';

/** Optional tools for nodes, each with the problem that occurs if it is missing. */
const HELPFUL: Readonly<Record<string, string>> = {
  conntrack: 'UDP clients of a Service keep sending to deleted pods',
  iptables: 'nodes may not reach each other on a machine with its own firewall rules (Docker, ufw)',
};

export const ASK_FOR_HOLLOW = 'use "--driver hollow" for nodes that only simulate pods';

export interface Choice {
  readonly mayInstall: boolean;
  /** True if hollow nodes are acceptable on a machine that cannot run containers. */
  readonly allowsHollow?: boolean | undefined;
  /** How to ask for hollow nodes with the caller's options. If it is set, the user is not offered them. */
  readonly insteadOfHollow?: string | undefined;
  readonly report: Reporter;
}

/** A driver that works on this machine, and the kernel features that its nodes lack. */
export interface ChosenDriver {
  readonly driver: DriverName;
  readonly gaps: readonly Gap[];
}

/**
 * Chooses `docker` if a container engine responds, and otherwise `netns`. Reports the reason, and installs
 * missing tools if allowed. It chooses `hollow` only if the user agrees, because failing tests pass there.
 */
export async function chooseDriver(choice: Choice): Promise<ChosenDriver> {
  const tell = choice.report.info;
  const engine = await discoverEngine(WAKING_MS, tell);
  const threaded = await threadedObstacle(engine);
  const docker = obstacleOf(engine) ?? threaded;
  if (docker === undefined) {
    const { gaps = [] } = sharesKernel(engine) ? await tryNode() : {};
    const reason = reasonAgainstDocker(gaps);
    if (reason !== undefined) return chooseNetns(reason, gaps, tell);
    const name = engine.state === 'running' && engine.isPodman === true ? 'podman' : 'Docker';
    tell(`Driver: docker (a ${name} engine is running)`);
    return { driver: 'docker', gaps: engineGaps(engine) };
  }
  if (refusal(engine) !== undefined && choice.allowsHollow !== true) throw new EngineError(docker);
  const netns = await setUpNetns(choice);
  if (netns.ok) return chooseNetns(docker.why, netns.gaps ?? [], tell);

  const why = `${docker.why}; ${netns.why}`;
  const advice = realNodesAdvice(docker, netns);
  if (!(await acceptsHollow(choice, why)))
    throw new UsageError(
      `this machine cannot run nodes with containers (${why})`,
      `${advice}, or ${choice.insteadOfHollow ?? ASK_FOR_HOLLOW}`,
    );

  tell(`Driver: hollow, nodes without containers (${why})`);
  tell(hollowAlarm([`For real nodes, ${advice}.`]));
  return { driver: 'hollow', gaps: [] };
}

async function acceptsHollow({ allowsHollow, insteadOfHollow, report }: Choice, why: string) {
  if (allowsHollow === true) return true;
  if (insteadOfHollow !== undefined) return false;
  return agrees(
    report,
    `This machine cannot run containers (${why}).`,
    'Use hollow nodes, which only simulate pods?',
  );
}

function chooseNetns(why: string, gaps: readonly Gap[], tell: Reporter['info']): ChosenDriver {
  tell(`Driver: netns (${why}; nodes run in Linux namespaces with their own container runtime)`);
  return { driver: 'netns', gaps };
}

/**
 * Returns the requested driver after checking that it works on this machine. If none was requested, returns
 * the first one that works.
 */
export async function usableDriver(wanted: DriverName | undefined, choice: Choice): Promise<ChosenDriver> {
  const chosen =
    wanted === undefined
      ? await chooseDriver(choice)
      : { driver: wanted, gaps: await requireDriver(wanted, choice) };
  // Whoever accepts hollow nodes also accepts these, which are closer to real ones.
  if (choice.allowsHollow !== true) await requireLimits(chosen.gaps, choice.report);
  return chosen;
}

/**
 * Throws unless the user accepts nodes that ignore memory limits. A pod that Kubernetes kills would run
 * there.
 */
export async function requireLimits(gaps: readonly Gap[], report: Reporter): Promise<void> {
  const gap = gaps.find(({ feature }) => feature === 'cgroups' || feature === 'memory');
  if (gap === undefined || process.env.KUBELAB_NO_LIMITS === '1') return;

  const problem = `this machine cannot enforce the memory limits of pods (${gap.why})`;
  if (!(await agrees(report, `T${problem.slice(1)}.`, 'Run pods without limits?')))
    throw new UsageError(
      problem,
      'set KUBELAB_NO_LIMITS=1 to run pods without limits, or see "kubelab doctor"',
    );
}

/**
 * Checks that the driver works on this machine, and throws with the reason if it does not. Returns the kernel
 * features that the lab's nodes will lack. Call this before writing any of the lab's files.
 */
export async function requireDriver(driver: DriverName, choice: Choice): Promise<readonly Gap[]> {
  if (driver === 'docker') {
    const engine = await discoverEngine(WAKING_MS, choice.report.info);
    const obstacle = obstacleOf(engine);
    if (obstacle !== undefined) throw new EngineError(obstacle);
    return engineGaps(engine);
  }
  if (driver !== 'netns') return [];
  const probe = await setUpNetns(choice);
  if (!probe.ok) throw new Error(`the netns driver does not work on this machine: ${probe.why}`);
  return probe.gaps ?? [];
}

/** Installs missing tools, and returns whether nodes can run in namespaces. */
async function setUpNetns(choice: Choice): Promise<NetnsProbe> {
  const before = await probeNetns();
  // If the probe failed because root access or namespace support is missing, installing tools would not help.
  if (!before.ok && before.missing === undefined) return before;
  const helpful = await missingTools(Object.keys(HELPFUL));
  const missing = [...(before.missing ?? []), ...(await missingTools(['nft'])), ...helpful];
  if (missing.length > 0) await offerPackages(choice, missing);
  const probe = await tryNode();
  for (const tool of probe.ok ? await missingTools(helpful) : [])
    choice.report.info(`${tool} is not installed: ${HELPFUL[tool]}`);
  return probe;
}
