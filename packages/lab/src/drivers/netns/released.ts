/** Exports of earlier releases that kubelab itself no longer uses. */
import type { Clock, Logger } from '@kubelab/component-base';
import type { LabPlan, MemberPlan } from '../../core/plan.ts';
import { CommandError, run } from '../../run.ts';
import type { Probe } from '../driver.ts';
import { keepHostRoutes } from './host-routes.ts';

interface HostRoutesOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly readPlan: () => Promise<LabPlan | undefined>;
  readonly isUp: (node: MemberPlan) => boolean;
}

export class HostRoutes {
  readonly #options: HostRoutesOptions;
  #stop: (() => void) | undefined;

  constructor(options: HostRoutesOptions) {
    this.#options = options;
  }

  start(): void {
    this.#stop ??= keepHostRoutes(this.#options, this.#options.readPlan, this.#options.isUp);
  }

  stop(): void {
    this.#stop?.();
  }
}

const RULES = `table ip kubelab_probe {
  chain services { type nat hook prerouting priority -100; fib daddr type local tcp dport 1 dnat to 127.0.0.1:1; }
  chain spread { numgen random mod 2 vmap { 0 : accept, 1 : accept }; }
}
`;

/** Reports whether nftables supports `numgen` and `fib`. It changes no rules. */
export async function checkKernel(): Promise<Probe> {
  try {
    await run(['nft', '--check', '--file', '-'], RULES);
    return { ok: true };
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return {
      ok: false,
      why: `cannot use the nftables features numgen and fib: ${error.stderr.split('\n')[0]}`,
    };
  }
}
