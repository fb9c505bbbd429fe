/**
 * The scheduler's loop. It takes the pending pod with the highest priority from the queue, filters the nodes,
 * scores those that remain, and binds the pod to the best one. Read `run` and `#scheduleOne`.
 *
 * Choosing a node (the scheduling cycle) only reads caches, and is done for one pod at a time. Binding (the
 * binding cycle) calls the API server, so it runs in the background. Until it is confirmed, the pod is
 * "assumed": the cache already counts it on its node. The folder attempt/ has the binding cycle, what happens
 * to a pod that fits nowhere, and the special cases. state.ts keeps the queue and the cache up to date.
 *
 * In Kubernetes: `ScheduleOne` and `schedulingCycle` in pkg/scheduler/schedule_one.go.
 *
 * Reads: pods, nodes and the other objects that the plugins need (from caches).
 * Writes: pods/binding, pods/status (PodScheduled, nominatedNodeName), events.
 * Invariants
 *   SCHED-4  only pods whose schedulerName is one of ours are touched
 *   SCHED-5  whatever errors occur, no node is overcommitted, and no pod is bound twice
 */
import { isTerminating } from '@kubelab/api';
import type { PlacementTable } from '@kubelab/api/placement';
import type { ControllerDeps } from '@kubelab/client';
import { assert, errorMessage, reportInternalError } from '@kubelab/component-base';
import { type Attempt, countDecision } from './attempt/attempt.ts';
import { assumeAndBind } from './attempt/binding.ts';
import { scheduleWithExtenders } from './attempt/extenders.ts';
import { markUnschedulable, retryAfterError } from './attempt/failure.ts';
import { scheduleGang } from './attempt/gang.ts';
import { makeRoomForResize } from './attempt/resize.ts';
import type { QueuedPod } from './core/queue.ts';
import { pickBest, scoreByRule, totalsOf } from './core/select-node.ts';
import { explainPod } from './decisions/explain-pod.ts';
import type { AttemptResult } from './shell/prometheus-metrics.ts';
import { type SchedulerOptions, SchedulerState } from './state.ts';

export class Scheduler {
  readonly #state: SchedulerState;

  /** Create the scheduler before starting the informers, because it registers handlers with them. */
  constructor(deps: ControllerDeps, options: SchedulerOptions) {
    this.#state = new SchedulerState(deps, options);
  }

  /** Schedules pods until `signal` is aborted. The caches must be synced. */
  async run(signal: AbortSignal): Promise<void> {
    const state = this.#state;
    while (!signal.aborted) {
      const queued = state.queue.pop(state.deps.clock.monotonic());
      if (queued === undefined) {
        await state.waitForWork(signal);
        continue;
      }

      await state.originOf(queued.info.pod).run(() => this.#attempt(queued, signal));
      // Yield to the event loop, so that watch events and responses are processed before the next pod.
      await new Promise((resolve) => setImmediate(resolve));
    }
  }

  /** Schedules an ordinary pod. Nothing here waits, so the cache cannot change between the steps. */
  #scheduleOne(attempt: Attempt): AttemptResult {
    const { state, queued, profile } = attempt;
    const cluster = state.cluster();

    // Filter: find the nodes on which the pod can run.
    const found = state.filterNodes(queued.info, profile, cluster);
    if (found.diagnosis !== undefined) return markUnschedulable(attempt, found.diagnosis);

    // Score: rank those nodes, and take the best.
    const nodes = found.feasible;
    const rules = scoreByRule(queued.info, profile, cluster, nodes);
    const node = pickBest(nodes, totalsOf(rules, nodes.length), state.deps.random);

    // Bind: reserve the room at once, and tell the API server in the background.
    assumeAndBind(attempt, node, { refused: found.verdicts, nodes, rules });
    return 'scheduled';
  }

  /** Passes a pod to `#scheduleOne`, unless it is a special case. A bug fails only this attempt. */
  async #attempt(queued: QueuedPod, signal: AbortSignal): Promise<void> {
    const state = this.#state;
    const { clock, log } = state.deps;
    const { pod, key } = queued.info;
    const start = { wallMs: clock.now(), monotonicMs: clock.monotonic() };
    const taken = [queued];

    try {
      const profile = state.profileOf(pod);
      assert(profile !== undefined, 'SCHED-4', key);
      const attempt = { state, queued, profile, signal, start, taken };
      if (pod.spec.nodeName) return makeRoomForResize(attempt);
      if (isTerminating(pod) || scheduleGang(attempt)) return;

      const extenders = state.extenders.filter((extender) => extender.isInterestedIn(pod));
      const result =
        extenders.length === 0 ? this.#scheduleOne(attempt) : await scheduleWithExtenders(attempt, extenders);
      countDecision(attempt, result);
    } catch (error) {
      reportInternalError(log, 'scheduling', error, { key });
      for (const each of taken) retryAfterError(state, each, errorMessage(error));
    }
  }

  /** Explains for `kubelab why` how a pod's node was chosen, or why it has none. */
  explain(key: string): PlacementTable | undefined {
    return explainPod(this.#state, key);
  }
}
