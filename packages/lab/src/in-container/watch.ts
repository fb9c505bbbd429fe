import { type ChildProcess, spawn } from 'node:child_process';
import type { Clock, Logger } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { ContainerLab } from './container-lab.ts';
import { ContainerRoutes } from './host-routes.ts';
import type { Container } from './list.ts';

/** The containers are also listed at this interval, in case an event was lost. */
const RELIST_MS = 60_000;

/**
 * Caches the list of a lab's containers until the engine reports a change, and keeps the host routes to
 * `networks` up to date. Calls `onHalt` as soon as a running container has exited or was paused.
 */
export function watchContainers(
  lab: ContainerLab,
  networks: readonly string[],
  clock: Clock,
  log: Logger,
  onHalt: (container: Container, happenedMs: number) => Promise<void>,
) {
  const routes = new ContainerRoutes(networks, log);
  let events: ChildProcess | undefined;
  let known: Container[] | undefined;
  let knownMs = 0;
  let running = new Set<string>();
  const list = async () => {
    const askedMs = clock.monotonic();
    const containers = await lab.containers();
    const halted = containers.filter(
      ({ member, state }) => running.has(member) && (state === 'down' || state === 'paused'),
    );
    running = new Set(containers.filter(({ state }) => state === 'running').map(({ member }) => member));
    for (const container of halted) await onHalt(container, askedMs);
    return containers;
  };
  const onEvents = (text: Buffer) => {
    known = undefined;
    if (/ container (die|pause) /.test(String(text)))
      list().catch(harmless('the next read lists them again'));
  };
  return {
    async read(): Promise<readonly Container[]> {
      const own = await lab.own();
      if (events === undefined) {
        events = spawn('docker', ['events', '--filter', 'type=container', ...own.filter], {
          stdio: ['ignore', 'pipe', 'ignore'],
        });
        events.stdout?.on('data', onEvents);
        events
          .once('error', harmless('the next read starts it again'))
          .once('close', () => (events = undefined));
      }
      if (known === undefined || clock.monotonic() - knownMs > RELIST_MS) {
        knownMs = clock.monotonic();
        known = await list();
        routes.follow(own, known);
      }
      return known;
    },
    stop(): Promise<void> {
      events?.kill();
      return routes.stop();
    },
  };
}
