import { type Clock, errorMessage, type Logger, type Timer } from '@kubelab/component-base';
import { type LabPlan, type MemberPlan, membersOf } from '../../core/plan.ts';
import { run } from '../../run.ts';
import { routeCommands } from './network.ts';

const LOOK_MS = 1000;

export interface HostRoutesOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly readPlan: () => Promise<LabPlan | undefined>;
  readonly isUp: (node: MemberPlan) => boolean;
}

/** Leads the machine's routes to pods and Services through another node when the one that they use is down. */
export class HostRoutes {
  readonly #options: HostRoutesOptions;
  #via = '';
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(options: HostRoutesOptions) {
    this.#options = options;
  }

  start(): void {
    void this.#look();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #look(): Promise<void> {
    const { clock, log, readPlan, isUp } = this.#options;
    try {
      const plan = await readPlan();
      const node = plan && routeNode(membersOf(plan, 'node'), this.#via, isUp);
      if (plan !== undefined && node !== undefined && node.name !== this.#via) {
        for (const words of routeCommands(plan, node, 'replace')) await run(words);
        this.#via = node.name;
        log.info('added host routes to pods and Services', { through: node.name });
      }
    } catch (error) {
      log.warn('could not add host routes to pods and Services', { err: errorMessage(error) });
    }
    if (!this.#isStopped) this.#timer = clock.setTimer(LOOK_MS, () => void this.#look());
  }
}

/** The node that the routes lead through now, as long as it is up, otherwise the first one that is. */
export function routeNode(
  nodes: readonly MemberPlan[],
  via: string,
  isUp: (node: MemberPlan) => boolean,
): MemberPlan | undefined {
  const up = nodes.filter(isUp);
  return up.find(({ name }) => name === via) ?? up[0];
}
