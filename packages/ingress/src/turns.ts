import type { Target, Upstream } from './core/routes.ts';

/** Round-robin load balancing over the endpoints of each upstream. */
export class RoundRobin {
  /** The number of requests of each upstream. */
  readonly #turns = new Map<string, number>();

  /** All endpoints, beginning with the one whose turn it is. */
  next({ id, targets }: Upstream): Target[] {
    if (targets.length === 0) return [];
    const turn = this.#turns.get(id) ?? 0;
    this.#turns.set(id, (turn + 1) % Number.MAX_SAFE_INTEGER);
    const start = turn % targets.length;
    return [...targets.slice(start), ...targets.slice(0, start)];
  }
}
