/** Follows the containers of the lab that this process runs in. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Clock, Logger } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { type LabPlan, type MemberPlan, membersOf } from '../core/plan.ts';
import { type Container, containersOf } from '../drivers/docker/member-containers.ts';
import type { ContainerLab } from './container-lab.ts';
import { ContainerRoutes } from './host-routes.ts';

/** The containers are also listed at this interval, in case an event was lost. */
const RELIST_MS = 60_000;

interface Listing {
  readonly plan: LabPlan;
  readonly containers: ReadonlyMap<string, Container>;
}

/**
 * Caches a lab's plan and containers until the engine reports a change, and keeps the host routes to
 * `networks` up to date. Calls `onHalt` as soon as a running container has exited or was paused.
 */
export function watchContainers(
  lab: ContainerLab,
  networks: readonly string[],
  clock: Clock,
  log: Logger,
  onHalt: (member: MemberPlan, state: 'down' | 'paused', happenedMs: number) => Promise<void>,
) {
  const routes = new ContainerRoutes(networks, log);
  let events: ChildProcess | undefined;
  let known: Listing | undefined;
  let knownMs = -Infinity;
  let last: Listing['containers'] = new Map();

  const list = async (): Promise<Listing> => {
    const askedMs = clock.monotonic();
    const { plan } = await lab.open();
    const containers = await containersOf(plan);
    const before = last;
    last = containers;

    for (const member of plan.members) {
      const state = containers.get(member.name)?.state;
      if (before.get(member.name)?.state === 'running' && (state === 'down' || state === 'paused'))
        await onHalt(member, state, askedMs);
    }
    return { plan, containers };
  };
  const onEvents = (text: Buffer) => {
    knownMs = -Infinity;
    if (/ container (die|pause) /.test(String(text)))
      list().catch(harmless('the next read lists them again'));
  };

  return {
    async read(): Promise<Listing> {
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
      if (known !== undefined && clock.monotonic() - knownMs < RELIST_MS) return known;

      known = undefined;
      knownMs = clock.monotonic();
      const listing = await list();
      const nodes = membersOf(listing.plan, 'node').flatMap(({ name }) => listing.containers.get(name) ?? []);
      routes.follow(own, nodes);
      return (known = listing);
    },
    stop(): Promise<void> {
      events?.kill();
      return routes.stop();
    },
  };
}
