import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { hostname, release } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { harmless, ifMissing } from '@kubelab/component-base/errors';
import { docker } from './engine.ts';
import {
  ANY_ENGINE,
  type Engine,
  type EngineAnswers,
  type Host,
  type Obstacle,
  PODMAN_SOCKET,
  readEngine,
  refusalOf,
  type RunningEngine,
  socketOf,
  USUAL_SOCKET,
} from './core/engine.ts';
import { delegationFile } from './core/rootless.ts';
import { CommandError, run, tryRun } from '../../run.ts';
import { missingTools } from '../../tools.ts';
import type { Probe } from '../driver.ts';

const ANSWER_MS = 15_000;
/**
 * How long to wait for an engine that is starting. Docker Desktop wakes from Resource Saver mode within ten
 * seconds, but needs longer if it has to start its virtual machine.
 */
export const WAKING_MS = 60_000;
const RETRY_MS = 500;
const AS_JSON = ['--format', '{{json .}}'];

export const THIS_HOST: Host = { platform: process.platform, release: release() };

/**
 * Identifies the engine. It waits up to `waitMs` for an engine that is starting, and calls `tell` if that
 * takes noticeably long.
 */
export async function findEngine(waitMs = ANSWER_MS, tell?: (line: string) => void): Promise<Engine> {
  useNativePlatform();
  // A client that cannot print its version, such as Docker Desktop's stub in WSL, is as good as none.
  const client = await tryRun(['docker', '--version']);
  const hasPodman = (await missingTools(['podman'])).length === 0;
  if (client === undefined) return readEngine({ hasPodman }, THIS_HOST);
  const delegated = await readFile(delegationFile(process.getuid?.() ?? 0), 'utf8').catch(
    harmless('the delegated controllers are then unknown'),
  );
  const known = { client, hasPodman, delegated, endpoint: await engineEndpoint() };
  const endMs = performance.now() + waitMs;
  const notice = setTimeout(
    () => tell?.(`Waiting up to ${waitMs / 1000} s for the Docker engine to wake up`),
    3000,
  );
  try {
    for (;;) {
      const engine = readEngine({ ...known, ...(await askEngine(endMs)) }, THIS_HOST);
      if (engine.state !== 'waking' || performance.now() + RETRY_MS > endMs) return engine;
      await delay(RETRY_MS);
    }
  } finally {
    clearTimeout(notice);
  }
}

/**
 * Finds the container engine for a new lab. If the system's Docker is stopped or denies access, it tries
 * rootless Docker, rootless podman and rootful podman. This fallback is skipped if the user has chosen an
 * engine. DOCKER_HOST is set to the first engine that works, for the rest of this process.
 */
export async function discoverEngine(waitMs = ANSWER_MS, tell?: (line: string) => void): Promise<Engine> {
  const engine = await findEngine(waitMs, tell);
  if ((engine.state !== 'stopped' && engine.state !== 'denied') || process.env.DOCKER_HOST) return engine;
  const sockets = otherSockets().filter((socket) => existsSync(socket));
  if (sockets.length === 0 || (await engineEndpoint()) !== `unix://${USUAL_SOCKET}`) return engine;
  let rejected: Engine | undefined;
  for (const socket of sockets) {
    process.env.DOCKER_HOST = `unix://${socket}`;
    const other = await findEngine(waitMs, tell);
    if (obstacleOf(other) === undefined) return other;
    // If a rootless engine is running, the user started it on purpose. Report why it cannot be used, rather
    // than why the default engine cannot.
    if (other.state === 'running' && other.mode === 'rootless') rejected ??= other;
  }
  delete process.env.DOCKER_HOST;
  return rejected ?? engine;
}

function otherSockets(): string[] {
  const { CONTAINER_HOST = '', XDG_RUNTIME_DIR: folder } = process.env;
  const chosen = /^unix:\/\/(.+)/.exec(CONTAINER_HOST)?.[1];
  if (chosen !== undefined) return [chosen];
  return [...(folder ? [`${folder}/docker.sock`, `${folder}/podman/podman.sock`] : []), PODMAN_SOCKET];
}

/**
 * Every release from this major version of Docker on reaches a loopback resolver even if the container has
 * DNS options.
 */
const DNS_OPTIONS_FIXED = 24;

/** The properties of the engine that determine how a lab's containers are created. */
export interface EngineKind {
  readonly isPodman: boolean;
  readonly isRootless: boolean;
  /** True if the engine shares neither this machine's files nor its loopback interface. */
  readonly isInVm: boolean;
  /** True if a DNS option may keep containers from reaching the resolver of the engine's machine. */
  readonly avoidsDnsOption: boolean;
}

export async function engineKind(): Promise<EngineKind> {
  const [version, info] = await Promise.all(
    ['version', 'info'].map((command) => docker(command, ...AS_JSON)),
  );
  const engine = readEngine({ client: '', version, info }, THIS_HOST);
  const isRunning = engine.state === 'running';
  return {
    isPodman: isRunning && engine.isPodman === true,
    isRootless: isRunning && engine.mode === 'rootless',
    isInVm: isRunning && !engine.isHere,
    avoidsDnsOption:
      isRunning &&
      engine.isPodman !== true &&
      Number.parseInt(engine.version, 10) < DNS_OPTIONS_FIXED &&
      (await mayUseLoopbackResolver(engine)),
  };
}

async function mayUseLoopbackResolver({ isHere, info }: RunningEngine): Promise<boolean> {
  // The resolvers are unknown if the engine is in a virtual machine, or outside the container that runs
  // kubelab.
  if (!isHere || info.Name !== hostname()) return true;
  const resolvers = (await readFile('/etc/resolv.conf', 'utf8').catch(ifMissing)) ?? '';
  return /^\s*nameserver\s+127\./m.test(resolvers);
}

async function askEngine(endMs: number): Promise<EngineAnswers> {
  const ask = (command: string) =>
    run(['docker', command, ...AS_JSON], undefined, Math.max(RETRY_MS, endMs - performance.now()));
  try {
    return { version: await ask('version'), info: await ask('info') };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return { failure: error };
  }
}

/**
 * Returns the endpoint that the `docker` command uses: DOCKER_HOST if it is set, or else the current
 * context's endpoint.
 */
export async function engineEndpoint(): Promise<string | undefined> {
  // podman and old clients have no contexts. A broken context also fails every other docker command.
  const context = () => tryRun(['docker', 'context', 'inspect', '--format', '{{.Endpoints.docker.Host}}']);
  return process.env.DOCKER_HOST || (await context())?.trim() || undefined;
}

/**
 * Returns the reason why this container engine is unsupported. Returns undefined if it is supported, or if
 * the user has disabled the check.
 */
export function refusal(engine: Engine): Obstacle | undefined {
  return process.env[ANY_ENGINE] === '1' ? undefined : refusalOf(engine);
}

/** Returns the reason why the `docker` driver cannot use this engine, or undefined if it can. */
export function obstacleOf(engine: Engine): Obstacle | undefined {
  return engine.state === 'running' || engine.state === 'podman' ? refusal(engine) : engine;
}

/** Checks for an engine that responds, is accessible to this user, and can run nodes. */
export async function probeDocker(): Promise<Probe> {
  const obstacle = obstacleOf(await discoverEngine());
  return obstacle === undefined ? { ok: true } : { ok: false, why: obstacle.why };
}

/**
 * Returns the socket path to mount into the image server. The path is on the machine where the engine runs.
 */
export async function engineSocket(): Promise<string> {
  if (process.env.DOCKER_SOCKET) return process.env.DOCKER_SOCKET;
  const isUsual = (await engineEndpoint()) === `unix://${USUAL_SOCKET}`;
  return isUsual ? USUAL_SOCKET : socketOf(await findEngine(WAKING_MS));
}

/** Makes `docker` use the engine's own platform, because nodes do not work under emulation. */
export function useNativePlatform(): void {
  delete process.env.DOCKER_DEFAULT_PLATFORM;
}
