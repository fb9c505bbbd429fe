import { harmless } from '@kubelab/component-base/errors';
import { signalNumber as numberOfSignal } from '../../core/signals.ts';
import { HttpError } from '../../http-error.ts';
import type { Container } from './container.ts';
import { CONTAINER_FILTERS, inspectedContainer, isWanted, listedContainer } from './container-views.ts';
import { parseFilters } from './filters.ts';
import type { NodeEngine } from './node-engine.ts';
import type { Exchange, Route } from './server.ts';

/** Docker's default timeout between the stop signal and SIGKILL. */
const STOP_SECONDS = 10;
const POLL_MS = 200;
/** How long to wait for the kubelet to restart a container, including its first back-off delay. */
const RESTART_WAIT_MS = 30_000;

/** Routes for listing, inspecting and stopping containers. */
export const containerRoutes: readonly Route[] = [
  {
    on: 'GET /containers/json',
    async handle({ engine, query, reply }) {
      const filters = parseFilters(query.get('filters'), CONTAINER_FILTERS);
      const limit = Number(query.get('limit') ?? 0);
      const showsAll = isTrue(query.get('all')) || limit > 0 || 'status' in filters || 'exited' in filters;
      const all = await engine.containers();
      const found = all.filter((one) => (showsAll || one.state === 'running') && isWanted(one, filters, all));
      const now = engine.clock.now();
      reply(
        200,
        (limit > 0 ? found.slice(0, limit) : found).map((one) => listedContainer(one, now)),
      );
    },
  },
  {
    on: 'GET /containers/{id}/json',
    handle: async ({ engine, parts, reply }) =>
      reply(200, inspectedContainer(await engine.find(parts['id'] ?? ''))),
  },
  {
    on: 'POST /containers/{id}/stop',
    async handle({ engine, parts, query, reply }) {
      const container = await engine.find(parts['id'] ?? '');
      if (container.state !== 'running') return reply(304);
      await stop(engine, container, Number(query.get('t') ?? STOP_SECONDS));
      reply(204);
    },
  },
  { on: 'POST /containers/{id}/restart', handle: restart },
  {
    on: 'POST /containers/{id}/kill',
    async handle({ engine, parts, query, reply }) {
      const container = await engine.findRunning(parts['id'] ?? '');
      await engine.tasks.kill(container.id, signalNumber(query.get('signal') ?? 'KILL'));
      reply(204);
    },
  },
  {
    on: 'POST /containers/{id}/wait',
    async handle({ engine, parts, signal, stream }) {
      const { id } = await engine.find(parts['id'] ?? '');
      const response = stream('application/json');
      const ended = await endOf(engine, id, signal);
      response.end(`${JSON.stringify({ StatusCode: ended?.exitCode ?? 0 })}\n`);
    },
  },
  {
    on: 'DELETE /containers/{id}',
    async handle({ engine, parts, query, reply }) {
      const container = await engine.find(parts['id'] ?? '');
      if (container.state === 'running' && !isTrue(query.get('force')))
        throw new HttpError(
          409,
          `cannot remove container "/${container.name}": container is running: stop the container before removing or force remove`,
        );
      if (container.isSandbox) await engine.runtime.removePodSandbox(container.id);
      else {
        await engine.runtime.stopContainer(container.id, 0);
        await engine.runtime.removeContainer(container.id);
      }
      reply(204);
    },
  },
  {
    on: 'POST /containers/prune',
    async handle({ engine, query, reply }) {
      const filters = parseFilters(query.get('filters'), ['label']);
      const all = await engine.containers();
      const ended = all.filter(
        (one) => !one.isSandbox && one.state === 'exited' && isWanted(one, filters, all),
      );
      for (const { id } of ended) await engine.runtime.removeContainer(id);
      reply(200, { ContainersDeleted: ended.map(({ id }) => id), SpaceReclaimed: 0 });
    },
  },
];

export function isTrue(value: string | null): boolean {
  return value !== null && /^(1|t|true)$/i.test(value);
}

async function stop(engine: NodeEngine, { id, isSandbox }: Container, seconds: number): Promise<void> {
  if (isSandbox) await engine.runtime.stopPodSandbox(id);
  // In Docker's API, a negative timeout means waiting indefinitely. One day is used here instead.
  else await engine.runtime.stopContainer(id, seconds < 0 ? 24 * 3600 : seconds);
}

async function endOf(
  engine: NodeEngine,
  wanted: string,
  signal: AbortSignal,
): Promise<Container | undefined> {
  while (!signal.aborted) {
    const found = (await engine.containers()).find(({ id }) => id === wanted);
    if (found?.state !== 'running') return found;
    await engine.clock.sleep(POLL_MS, signal).catch(harmless('only an abort interrupts the sleep'));
  }
  return undefined;
}

/**
 * Stops the container and waits for the kubelet to start a replacement, because CRI can only start a
 * container once.
 */
async function restart({ engine, parts, query, signal, reply }: Exchange): Promise<void> {
  const container = await engine.find(parts['id'] ?? '');
  const isSuccessor = (one: Container) => one.id !== container.id && placeOf(one) === placeOf(container);
  if (container.state === 'running') await stop(engine, container, Number(query.get('t') ?? STOP_SECONDS));
  const deadline = engine.clock.now() + RESTART_WAIT_MS;
  while (engine.clock.now() < deadline && !signal.aborted) {
    if ((await engine.containers()).some((one) => isSuccessor(one) && one.state === 'running'))
      return reply(204);
    await engine.clock.sleep(POLL_MS, signal).catch(harmless('only an abort interrupts the sleep'));
  }
  throw new HttpError(
    409,
    `${container.name} has exited, but the kubelet has not restarted it because of the pod's restartPolicy or back-off`,
  );
}

/**
 * Returns a key that identifies a container across restarts: its name, such as
 * `k8s_web_web-0_default_<uid>_0`, without the trailing attempt number.
 */
function placeOf({ name }: Container): string {
  return name.replace(/_\d+$/, '');
}

/** Parses a signal such as `HUP`, `SIGHUP` or `1`, and returns its number. */
export function signalNumber(text: string): number {
  const number = /^\d+$/.test(text) ? Number(text) : numberOfSignal(text);
  if (number === undefined || number < 1 || number > 64) throw new HttpError(400, `Invalid signal: ${text}`);
  return number;
}
