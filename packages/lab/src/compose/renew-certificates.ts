import type { Clock, Logger } from '@kubelab/component-base';
import type { PkiPlan } from '@kubelab/pki';
import { COMPOSE_PUBLISHER } from '../core/publishing.ts';
import { docker } from '../drivers/docker/engine.ts';
import { findOwnContainer } from '../drivers/docker/own-container.ts';
import { inspectServices, listServices, serviceOf } from './stored-plan.ts';

/**
 * Creates the Compose lab's missing certificates, and renews those that expire soon. Members read their
 * certificates when they start, and Compose leaves running containers alone, so they are stopped meanwhile.
 */
export async function renewCertificates(
  folder: string,
  plan: PkiPlan,
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
): Promise<void> {
  const { completeLabPki, ensureLabPki, RENEW_BEFORE_MS } = await import('@kubelab/pki');
  const { leavesMs } = await completeLabPki(folder, plan, clock.now());
  if (leavesMs - clock.now() >= RENEW_BEFORE_MS) return;

  const users = [COMPOSE_PUBLISHER, ...plan.members.map(({ name }) => name)];
  const containers = await findOwnContainer()
    .then(({ filter }) => listServices(filter))
    .then(inspectServices)
    .catch((err: unknown) => {
      log.warn('could not list the containers; if the lab is running, run "docker compose restart"', { err });
      return [];
    });
  const running = containers
    .filter((each) => each.State.Running && users.includes(serviceOf(each)))
    .map(({ Id }) => Id);

  if (running.length > 0) await docker('stop', ...running);
  await ensureLabPki(folder, plan, clock.now());
  // Docker starts containers one by one. On a busy machine, a single command for all of them can time out.
  for (const id of running) await docker('start', id);
  log.info('certificates renewed', { restartedContainers: running.length });
}
