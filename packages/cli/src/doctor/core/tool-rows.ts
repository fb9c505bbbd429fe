/** The `doctor` checks for the container engine and related tools. Pure. */
import { KUBERNETES_VERSION } from '@kubelab/component-base';
import { type DriverCapabilities, type EngineMode, refusalOf } from '@kubelab/lab/plan';
import { type Facts, fine, type Verdict, wantsHollowNodes } from './facts.ts';

const MODES: Readonly<Record<EngineMode, string>> = {
  rootful: 'rootful',
  rootless: 'rootless',
  remapped: 'with remapped users',
  desktop: 'Docker Desktop',
  colima: 'colima',
  vm: 'in a virtual machine',
  remote: 'remote',
  windows: 'for Windows containers',
};
/** The first Docker version that supports cgroup v2. */
const ENGINE_MIN = '20.10';
/** The newest API version that the client in kubelab's image supports (Docker 26.1 in Debian 13). */
const IMAGE_CLIENT_API = '1.45';
/** The first Compose version that can wait for a service to complete. */
const COMPOSE_MIN = '1.29';
const CLOCK_SKEW_MAX_MS = 30_000;

/** Converts the major and minor version to one number for comparison. */
function rank(version: string): number {
  const [, major = 0, minor = 0] = /(\d+)\.(\d+)/.exec(version) ?? [];
  return Number(major) * 1000 + Number(minor);
}

export function engine(facts: Facts, driver: DriverCapabilities): Verdict {
  const { engine } = facts;
  // No container engine is needed if the nodes run the host's programs or are hollow.
  const isNeeded = !driver.usesHostPrograms && !wantsHollowNodes(facts);
  const isTried = facts.triesAnyEngine === true && refusalOf(engine) !== undefined;
  const level = isNeeded ? (isTried ? 'warning' : 'wrong') : 'note';
  // Do not suggest starting a container engine if nested containers are not allowed, because it would not
  // help. Do not suggest it either if the netns driver's test node runs but lacks some kernel features.
  const isAdvised = facts.netns.isRestricted !== true && (facts.netns.gaps ?? []).length === 0;
  if (engine.state !== 'running')
    return {
      level,
      found: engine.state === 'podman' ? 'podman' : 'none',
      problem: engine.why,
      ...(isAdvised && { mend: engine.mend }),
    };
  const found = `${engine.isPodman === true ? 'podman' : 'Docker'} ${engine.version}, ${MODES[engine.mode]}, at ${engine.endpoint}`;
  const refusal = refusalOf(engine);
  if (refusal !== undefined) return { level, found, problem: refusal.why, mend: refusal.mend };
  if (engine.isPodman === true) return fine(found);
  if (rank(engine.version) < rank(ENGINE_MIN))
    return { level, found, problem: `engines before ${ENGINE_MIN} are not supported`, mend: 'update Docker' };
  if (rank(engine.oldestApi ?? '') <= rank(IMAGE_CLIENT_API)) return fine(found);
  return {
    level: isNeeded ? 'warning' : 'note',
    found,
    problem: `it requires API ${engine.oldestApi}, but the lab's client uses ${IMAGE_CLIENT_API}, so the dashboard cannot control members`,
    mend: `add "min-api-version": "${IMAGE_CLIENT_API}" to Docker's daemon.json and restart Docker`,
  };
}

export function compose({ compose, engine }: Facts): Verdict | undefined {
  if (engine.state === 'absent') return undefined;
  if (compose !== undefined && rank(compose) >= rank(COMPOSE_MIN)) return fine(compose);
  return {
    level: 'note',
    found: compose ?? 'not installed',
    problem: `"docker compose up" needs Compose ${COMPOSE_MIN} or newer; "kubelab up" does not need it`,
    mend: 'install the package docker-compose-plugin, or docker-compose',
  };
}

export function buildx({ buildx, engine }: Facts): Verdict | undefined {
  return engine.state === 'absent' ? undefined : fine(buildx ?? 'not installed; the classic builder is used');
}

export function kubectl({ kubectl }: Facts): Verdict {
  const mend = '"kubelab kubectl -- get nodes" works without one';
  if (kubectl === undefined) return { level: 'note', found: 'not installed', mend };
  if (Math.abs(rank(kubectl) - rank(KUBERNETES_VERSION)) <= 1) return fine(kubectl);
  const ours = KUBERNETES_VERSION.split('.').slice(0, 2).join('.');
  return {
    level: 'note',
    found: kubectl,
    problem: `kubectl only supports servers within one minor version of its own, and labs run ${ours}`,
    mend: `install kubectl ${ours} (https://kubernetes.io/docs/tasks/tools/)`,
  };
}

export function clock({ clockSkewMs, engine }: Facts, driver: DriverCapabilities): Verdict | undefined {
  if (clockSkewMs === undefined || !driver.needsEngine || engine.state !== 'running') return undefined;
  if (Math.abs(clockSkewMs) <= CLOCK_SKEW_MAX_MS) return fine("the engine's clock matches this machine's");
  return {
    level: 'warning',
    found: `the engine's clock is ${Math.round(Math.abs(clockSkewMs) / 1000)} s ${clockSkewMs < 0 ? 'behind' : 'ahead'}`,
    problem: 'object ages are wrong, and new certificates and tokens may be rejected',
    mend: engine.mode === 'colima' ? 'run "colima restart"' : "restart the engine's virtual machine",
  };
}
