import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import { type LabPlan, type MemberPlan, membersOf } from '../../core/plan.ts';
import { run } from '../../run.ts';
import { routeCommands } from './network.ts';

const CHECK_MS = 1000;

/** Keeps the host routes to pods and Services pointing at a running node. Returns a function that stops this. */
export function keepHostRoutes(
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  readPlan: () => Promise<LabPlan | undefined>,
  isUp: (node: MemberPlan) => boolean,
): () => void {
  let via = '';
  let timer: Timer | undefined;
  let isStopped = false;
  const check = async () => {
    try {
      const plan = await readPlan();
      const node = plan && routeNode(membersOf(plan, 'node'), via, isUp);
      if (plan !== undefined && node !== undefined && node.name !== via) {
        for (const words of routeCommands(plan, node, 'replace')) await run(words);
        via = node.name;
        log.info('added host routes to pods and Services', { through: node.name });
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

/** Chooses the node to route through: the current node if it is still up, or else the first node that is up. */
export function routeNode(
  nodes: readonly MemberPlan[],
  via: string,
  isUp: (node: MemberPlan) => boolean,
): MemberPlan | undefined {
  const up = nodes.filter(isUp);
  return up.find(({ name }) => name === via) ?? up[0];
}
