import { describeDriver, type DriverCapabilities, type DriverName, refusalOf } from '@kubelab/lab/plan';
import { realNodesAdvice, reasonAgainstDocker, sharesKernel } from '../../core/restrictions.ts';
import { certificates } from './certificate-row.ts';
import { type Facts, fine, type Row, type Verdict, wantsHollowNodes } from './facts.ts';
import { cgroups, modules, netfilter, overlay, userns } from './gap-rows.ts';
import { disk, inotify, memory, selinux, wsl } from './kernel-rows.ts';
import { dns, firewall, mtu, ports, proxy, routes } from './network-rows.ts';
import { rootless, subids } from './rootless-rows.ts';
import { buildx, clock, compose, engine, kubectl } from './tool-rows.ts';

/** A check returns undefined if it does not apply to this machine. */
type Check = (facts: Facts, driver: DriverCapabilities) => Verdict | undefined;

const FOR_ALL: Readonly<Record<string, Check>> = {
  nodes,
  engine,
  compose,
  buildx,
  kubectl,
  ports,
  certs: certificates,
};
const FOR_REAL_NODES: Readonly<Record<string, Check>> = {
  cgroups,
  subids,
  rootless,
  userns,
  memory,
  disk,
  overlay,
  inotify,
  modules,
  netfilter,
  firewall,
  selinux,
  proxy,
  clock,
  mtu,
  dns,
  routes,
  wsl,
};

/** Runs all checks on the facts, and returns each result with its problem and fix. Pure. */
export function judge(facts: Facts): Row[] {
  const driver = describeDriver(facts.driver ?? bestDriver(facts));
  const checks = { ...FOR_ALL, ...(wantsHollowNodes(facts) ? {} : FOR_REAL_NODES) };
  return Object.entries(checks).flatMap(([name, check]) => {
    const verdict = check(facts, driver);
    return verdict === undefined ? [] : [{ name, ...verdict }];
  });
}

/**
 * Returns the driver that `kubelab up` would choose. An unsupported container engine does not by itself make
 * `up` choose another driver.
 */
function bestDriver({ engine, netns, threaded }: Facts): DriverName {
  const isRuledOut =
    threaded !== undefined || (sharesKernel(engine) && reasonAgainstDocker(netns.gaps ?? []) !== undefined);
  if ((engine.state === 'running' || engine.state === 'podman') && !isRuledOut) return 'docker';
  return netns.ok || netns.missing !== undefined ? 'netns' : 'hollow';
}

function nodes(facts: Facts, driver: DriverCapabilities): Verdict {
  const { engine, netns, threaded, isFallback, nameFlag = '' } = facts;
  if (wantsHollowNodes(facts)) return fine('hollow, as requested');
  const found = driver.needsEngine ? 'Docker containers (docker driver)' : 'Linux namespaces (netns driver)';
  const isUsable =
    (engine.state === 'running' || engine.state === 'podman') &&
    (facts.triesAnyEngine === true || refusalOf(engine) === undefined) &&
    threaded === undefined;
  if (!driver.hasContainers || (driver.needsEngine && !isUsable)) {
    const asRoot = facts.host.platform === 'linux' ? ', or as root run "kubelab up --driver netns"' : '';
    return {
      level: 'wrong',
      found: driver.hasContainers ? 'none' : 'only hollow nodes, which run no containers',
      problem: `${threaded?.why ?? 'the engine cannot be used'}${netns.ok ? '' : `; ${netns.why}`}`,
      mend: realNodesAdvice(threaded ?? { mend: `fix the engine${asRoot}` }, netns),
    };
  }
  if (driver.usesHostPrograms && !netns.ok) {
    return netns.missing === undefined
      ? { level: 'wrong', found: 'none', problem: netns.why, mend: 'run "kubelab up --driver docker"' }
      : { level: 'note', found, problem: netns.why, mend: 'run "kubelab up" to install them' };
  }
  if (isFallback !== true) return fine(found);
  return {
    level: 'wrong',
    found: `hollow, but this machine now supports ${found}`,
    problem: 'the lab was created when real nodes were unavailable, and keeps its driver',
    mend: `run "kubelab down${nameFlag}" to delete the lab, then "kubelab up${nameFlag}" to create one with real nodes`,
  };
}
