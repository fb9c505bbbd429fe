import { readFile } from 'node:fs/promises';
import { type Clock, errorMessage, ifMissing, type Logger, type Timer } from '@kubelab/component-base';
import { type LabPlan, type MemberPlan, membersOf } from '../../core/plan.ts';
import { run } from '../../run.ts';
import { guardedRouteCommands } from './network.ts';

const CHECK_MS = 1000;

/**
 * Keeps the host routes to pods and Services pointing at a running node, and removes them while another
 * route, such as a VPN's, covers their ranges. Returns a function that stops this.
 */
export function keepHostRoutes(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  readPlan: () => Promise<LabPlan | undefined>,
  isUp: (node: MemberPlan) => boolean,
): () => void {
  let via = '';
  let lastTable = '';
  let timer: Timer | undefined;
  let isStopped = false;
  const check = async () => {
    try {
      const plan = await readPlan();
      const node = plan && routeNode(membersOf(plan, 'node'), via, isUp);
      const table = (await readFile('/proc/net/route', 'utf8').catch(ifMissing)) ?? '';
      if (plan !== undefined && node !== undefined && (node.name !== via || table !== lastTable)) {
        let coveredBy = '';
        for (const words of guardedRouteCommands(plan, node, 'replace')) coveredBy += await run(words);
        via = node.name;
        lastTable = table;
        log.info('updated host routes to pods and Services', { through: node.name, coveredBy });
      }
    } catch (error) {
      log.warn('could not add host routes to pods and Services', { err: errorMessage(error) });
    }
    if (!isStopped) timer = clock.setTimer(CHECK_MS, () => void check());
  };
  void check();
  return () => {
    isStopped = true;
    timer?.cancel();
  };
}

/**
 * Chooses the node to route through: the current node if it is still up, or else the first node that is up.
 */
export function routeNode(
  nodes: readonly MemberPlan[],
  via: string,
  isUp: (node: MemberPlan) => boolean,
): MemberPlan | undefined {
  const up = nodes.filter(isUp);
  return up.find(({ name }) => name === via) ?? up[0];
}
