/**
 * The TTL-after-finished controller deletes a finished Job, and so its pods, when
 * `spec.ttlSecondsAfterFinished` has passed. It is a complete controller in a few lines: `watch` turns
 * changes into keys, and `reconcile` handles one key. The passing of time causes no event, so it asks to be
 * called again.
 *
 * In Kubernetes: `processJob` in pkg/controller/ttlafterfinished/ttlafterfinished_controller.go.
 *
 * Reads: jobs (cache; live before the deletion). Writes: job deletions.
 */
import { Job } from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { endCondition } from '../job/plan.ts';
import { refOf, type Cached, timeMs } from '../shared/objects.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { deleteSeen, ifThere } from '../shared/writes.ts';

// #region example-controller
export function ttlAfterFinishedController({ client, informers, clock }: ControllerDeps): ControllerSpec {
  const jobs = informers.of(Job);

  return {
    name: 'ttl-after-finished',
    workers: 2,
    watch: (enqueue) => enqueueSelf(jobs, enqueue),
    async reconcile(key) {
      const job = jobs.get(key);
      const leftMs = job === undefined ? undefined : msLeft(job, clock.now());
      if (job === undefined || leftMs === undefined) return done;
      if (leftMs > 0) return { requeueAfterMs: leftMs };
      // The TTL may have been extended since the Job was cached, so read the Job from the API server and
      // delete only that version.
      const live = await ifThere(() => client.get(Job, refOf(job)));
      if (live === undefined || live.metadata.uid !== job.metadata.uid || msLeft(live, clock.now()) !== 0)
        return done;
      await deleteSeen(client, Job, live, { propagationPolicy: 'Foreground' });
      return done;
    },
  };
}
// #endregion

/**
 * Returns the time until the Job's TTL expires, or undefined if the Job has no TTL, has not finished, or is
 * already being deleted.
 */
function msLeft(job: Cached<Job>, nowMs: number): number | undefined {
  const ttl = job.spec.ttlSecondsAfterFinished;
  const ended = endCondition(job);
  if (ttl === undefined || ended === undefined || job.metadata.deletionTimestamp !== undefined)
    return undefined;
  return Math.max(0, timeMs(ended.lastTransitionTime) + ttl * 1000 - nowMs);
}
