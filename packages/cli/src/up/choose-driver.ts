import { UsageError } from '@kubelab/component-base';
import type { Probe } from '@kubelab/lab';
import { discoverEngine, obstacleOf, refusal, WAKING_MS } from '@kubelab/lab/docker';
import { checkKernel, probeNetns } from '@kubelab/lab/netns';
import type { DriverName } from '@kubelab/lab/plan';
import { missingTools } from '@kubelab/lab/processes';
import type { Reporter } from '../operations/reporter.ts';
import { offerPackages } from './apt.ts';
import { EngineError } from './errors.ts';
import { hollowAlarm } from './hollow-notice.ts';

/** Optional tools of nodes, and what does not work without them. */
const HELPFUL: Readonly<Record<string, string>> = {
  conntrack: 'UDP clients of a Service keep sending to deleted pods',
  iptables: 'nodes may not reach each other on a machine with its own firewall rules (Docker, ufw)',
};

export interface Choice {
  readonly mayInstall: boolean;
  /** If set, the choice fails with this hint instead of falling back to hollow nodes. */
  readonly insteadOfHollow?: string | undefined;
  readonly report: Reporter;
}

/**
 * Chooses `docker` if an engine responds, otherwise `netns`, otherwise `hollow`. Reports the reason, and installs missing tools if allowed.
 * An engine that cannot run nodes is an error rather than a reason to fall back, because its user expects real nodes.
 */
export async function chooseDriver(choice: Choice): Promise<DriverName> {
  const tell = choice.report.info;
  const engine = await discoverEngine(WAKING_MS, tell);
  const docker = obstacleOf(engine);
  if (docker === undefined) {
    const name = engine.state === 'running' && engine.isPodman === true ? 'podman' : 'Docker';
    tell(`Driver: docker (a ${name} engine is running)`);
    return 'docker';
  }
  if (refusal(engine) !== undefined) throw new EngineError(docker);
  const netns = await setUpNetns(choice);
  if (netns.ok) {
    tell(`Driver: netns (${docker.why}; nodes run in Linux namespaces with their own container runtime)`);
    return 'netns';
  }
  if (choice.insteadOfHollow !== undefined)
    throw new UsageError(
      `this machine cannot run nodes with containers (${docker.why}; ${netns.why})`,
      `${docker.mend}, or ${choice.insteadOfHollow}`,
    );
  tell(`Driver: hollow, nodes without containers (${docker.why}; ${netns.why})`);
  tell(hollowAlarm([`For real nodes, ${docker.mend}.`]));
  return 'hollow';
}

/** The requested driver if it works here, or the first that does if none was requested. */
export async function usableDriver(wanted: DriverName | undefined, choice: Choice): Promise<DriverName> {
  if (wanted === undefined) return chooseDriver(choice);
  await requireDriver(wanted, choice);
  return wanted;
}

/** Throws an error with the reason if the driver does not work on this machine. Call it before writing any of the lab's files. */
export async function requireDriver(driver: DriverName, choice: Choice): Promise<void> {
  if (driver === 'docker') {
    const obstacle = obstacleOf(await discoverEngine(WAKING_MS, choice.report.info));
    if (obstacle !== undefined) throw new EngineError(obstacle);
  }
  if (driver === 'netns') {
    const probe = await setUpNetns(choice);
    if (!probe.ok) throw new Error(`the netns driver does not work on this machine: ${probe.why}`);
  }
}

/** Installs missing tools, and returns whether nodes can run in namespaces. */
async function setUpNetns(choice: Choice): Promise<Probe> {
  const before = await probeNetns();
  const helpful = await missingTools(Object.keys(HELPFUL));
  const missing = [...(before.ok ? [] : (before.missing ?? [])), ...helpful];
  // Without root or without namespaces, installing tools does not help.
  if (!before.ok && before.missing === undefined) return before;
  if (missing.length > 0) await offerPackages(choice, missing);
  const after = before.ok ? before : await probeNetns();
  if (!after.ok) return after;
  for (const tool of await missingTools(helpful))
    choice.report.info(`${tool} is not installed: ${HELPFUL[tool]}`);
  return checkKernel();
}
