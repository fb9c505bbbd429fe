/**
 * Job controller — runs pods until enough of them have succeeded.
 * Reads: jobs, pods (cache), an orphaned pod's job (live).
 * Writes: pods (and their tracking finalizer), jobs/status.
 * Invariants
 *   JOB-1  every finished pod is counted exactly once: its finalizer is removed only after a status that
 *          lists it was written, and it moves from the list into the counters only after the finalizer is
 *          gone
 *   JOB-2  no pod is created or deleted until the cache shows the job's earlier creates and deletes
 *          (expectations)
 *   JOB-3  a job is Complete or Failed only when none of its pods runs any more
 *   JOB-4  a job is not reconciled until its last written status is in the cache, because that status is the
 *          only record of pods without a finalizer
 */
import {
  controllerOf,
  getCondition,
  Job,
  type JobCondition,
  labelSelectorMatcher,
  type NewObject,
  nothing,
  objectKey,
  Pod,
  semanticEqual,
  setCondition,
} from '@kubelab/api';
import { type ControllerDeps, type ControllerSpec, done, type ObjectKey, type Result } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import { OwnedPods, podFromTemplate } from '../shared/owned-pods.ts';
import type { CachedPod } from '../shared/pods.ts';
import { restAfter } from '../shared/rest.ts';
import { allOrThrow } from '../shared/slow-start.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { ifThere, patchSeen } from '../shared/writes.ts';
import { isTracked, TRACKING, uncountedUids } from './count.ts';
import { INDEX, INDEX_FAILURES, INDEX_IGNORED_FAILURES } from './indexes.ts';
import {
  decidedCondition,
  isFinished,
  type JobPlan,
  type NewPod,
  planJob,
  type CachedJob,
  statusAfterWrites,
} from './plan.ts';

const WORKERS = 5;
/** Prefix of queue keys for pods whose job is gone. */
const ORPHAN = 'orphan:';
const UNSEEN_JOB_RETRY_MS = 1000;

export function jobController(deps: ControllerDeps): ControllerSpec {
  const { client, informers, events, clock } = deps;
  const jobs = informers.of(Job);
  const pods = informers.of(Pod);
  const ownedPods = new OwnedPods(deps, {
    type: Job,
    owners: jobs,
    finalizer: TRACKING,
    matcherOf: ({ spec: { selector } }) =>
      selector === undefined ? nothing : labelSelectorMatcher(selector),
  });
  /** Each Job's `resourceVersion` before its last status write, by UID. Used to detect a stale cache. */
  const replaced = new Map<string, string>();
  /**
   * UIDs of pods that are counted, although the cache shows their finalizer. A deposed leader causes this.
   */
  const counted = new Set<string>();

  return {
    name: 'job',
    workers: WORKERS,
    watch(enqueue) {
      enqueueSelf(jobs, enqueue);
      ownedPods.watch(enqueue);
      // Queues pods that outlive their Job, so that their finalizer is removed. Otherwise they could never be
      // deleted.
      const wakeOrphan = (pod: CachedPod) => {
        if (isTracked(pod) && jobOf(pod) === undefined) enqueue(ORPHAN + objectKey(pod));
      };
      pods.addHandler({ onAdd: wakeOrphan, onUpdate: (_old, pod) => wakeOrphan(pod) });
      jobs.addHandler({ onDelete: ({ metadata }) => pods.ownedBy(metadata.uid).forEach(wakeOrphan) });
      jobs.addHandler({ onDelete: ({ metadata }) => void replaced.delete(metadata.uid) });
      jobs.addHandler({ onUpdate: rememberCounted });
      pods.addHandler({ onDelete: ({ metadata }) => void counted.delete(metadata.uid) });
    },
    reconcile,
  };

  function rememberCounted(old: CachedJob, job: CachedJob): void {
    const moved = uncountedUids(old).difference(uncountedUids(job));
    if (moved.size === 0) return;
    for (const { metadata } of pods.ownedBy(job.metadata.uid).filter(isTracked))
      if (moved.has(metadata.uid)) counted.add(metadata.uid);
  }

  function jobOf(pod: CachedPod): CachedJob | undefined {
    const ref = controllerOf(pod);
    const job = ref?.kind === Job.kind ? jobs.get(`${pod.metadata.namespace}/${ref.name}`) : undefined;
    return job?.metadata.uid === ref?.uid ? job : undefined;
  }

  async function reconcile(key: ObjectKey): Promise<Result> {
    if (key.startsWith(ORPHAN)) return await releaseOrphan(pods.get(key.slice(ORPHAN.length)));
    const job = jobs.get(key);
    if (job === undefined) return done;
    if (replaced.get(job.metadata.uid) === job.metadata.resourceVersion) return done; // JOB-4
    replaced.delete(job.metadata.uid);
    if (job.spec.managedBy !== undefined && job.spec.managedBy !== 'kubernetes.io/job-controller')
      return done;
    if (isFinished(job)) {
      await allOrThrow(pods.ownedBy(job.metadata.uid).filter(isTracked).map(release));
      return done;
    }
    const mayWrite = ownedPods.areMet(job);
    const owned = await ownedPods.claim(job);
    const leftovers = owned.filter((pod) => isTracked(pod) && counted.has(pod.metadata.uid));
    if (leftovers.length > 0) {
      // JOB-1: a plan would count these pods again, so wait until the cache shows them without the finalizer.
      await allOrThrow(leftovers.map(release));
      return done;
    }
    const plan = planJob(job, owned, clock.now(), rfc3339(clock.now()));
    const error = mayWrite ? await writePods(job, plan) : undefined;
    const status = mayWrite && error === undefined ? statusAfterWrites(plan) : plan.status;
    await writeStatus(job, { ...plan, status }); // JOB-1: write the status before removing finalizers
    await allOrThrow(plan.release.map(release));
    if (error !== undefined) throw error;
    return restAfter(owned.length, ownedPods.nextCheckMs(job, plan.requeueAfterMs));
  }

  /** Deletes and creates pods according to the plan. Returns the first error. */
  async function writePods(job: CachedJob, plan: JobPlan): Promise<unknown> {
    try {
      // Remove the finalizer before deleting surplus pods, so that they never count as failed.
      if (!plan.isFailing) await allOrThrow(plan.remove.filter(isTracked).map(release));
    } catch (error) {
      return error;
    }
    return (
      (await ownedPods.remove(job, plan.remove)) ??
      (await ownedPods.create(job, plan.create.length, (at) => podFor(job, plan.create[at])))
    );
  }

  async function writeStatus(job: CachedJob, plan: JobPlan): Promise<void> {
    const now = rfc3339(clock.now());
    const times = { lastProbeTime: now, lastTransitionTime: now };
    const old = plan.status.conditions ?? [];
    const outcomes = plan.outcomes.map((outcome) => ({ ...outcome, status: 'True', ...times }));
    // Suspending or resuming has no effect on a Job whose result is decided.
    const isDecided = outcomes.length > 0 || decidedCondition(job) !== undefined;
    const conditions = isDecided ? [...old, ...outcomes] : withSuspended(job, old, now);
    const end = plan.outcomes.find(({ type }) => type === 'Complete' || type === 'Failed');
    const completion = end?.type === 'Complete' ? { completionTime: now } : {};
    const status = { ...plan.status, ...completion, conditions };
    if (semanticEqual(job.status, status)) return;
    const { uid, resourceVersion } = job.metadata;
    const written = await client.updateStatus(Job, { ...job, status });
    if (written.metadata.resourceVersion !== resourceVersion) replaced.set(uid, resourceVersion);
    if (end?.type === 'Complete') {
      if ((status.succeeded ?? 0) > (job.spec.completions ?? Number.POSITIVE_INFINITY)) {
        const message = 'Too many succeeded pods running after completion count reached';
        events.event(job, 'Warning', 'TooManySucceededPods', message);
      }
      events.event(job, 'Normal', 'Completed', 'Job completed');
    }
    if (end?.type === 'Failed') events.event(job, 'Warning', end.reason ?? '', end.message ?? '');
    const before = getCondition(old, 'Suspended')?.status;
    const after = getCondition(conditions, 'Suspended')?.status;
    if (after === before) return;
    if (after === 'True') events.event(job, 'Normal', 'Suspended', 'Job suspended');
    else events.event(job, 'Normal', 'Resumed', 'Job resumed');
  }

  /**
   * Asks the API server whether the Job is gone, because the cache may not have seen a new Job yet (JOB-1).
   */
  async function releaseOrphan(pod: CachedPod | undefined): Promise<Result> {
    if (pod === undefined || !isTracked(pod) || jobOf(pod) !== undefined) return done;
    const ref = controllerOf(pod);
    if (ref?.kind === Job.kind) {
      const live = await ifThere(() =>
        client.get(Job, { namespace: pod.metadata.namespace, name: ref.name }),
      );
      if (live?.metadata.uid === ref.uid) return { requeueAfterMs: UNSEEN_JOB_RETRY_MS };
    }
    await release(pod);
    return done;
  }

  async function release(pod: CachedPod): Promise<void> {
    const finalizers = (pod.metadata.finalizers ?? []).filter((name) => name !== TRACKING);
    await ifThere(() => patchSeen(client, Pod, pod, { metadata: { finalizers } }));
  }
}

function podFor(job: CachedJob, { index, failures, ignored = 0 }: NewPod = {}): NewObject<Pod> {
  const pod = podFromTemplate(job, Job, job.spec.template);
  const { metadata } = pod;
  metadata.finalizers = [...new Set([...(metadata.finalizers ?? []), TRACKING])];
  if (index === undefined) return pod;
  metadata.annotations = {
    ...metadata.annotations,
    [INDEX]: String(index),
    ...(failures !== undefined && { [INDEX_FAILURES]: String(failures) }),
    ...(ignored > 0 && { [INDEX_IGNORED_FAILURES]: String(ignored) }),
  };
  metadata.labels = { ...metadata.labels, [INDEX]: String(index) };
  const ending = `-${index}-`;
  metadata.generateName = `${job.metadata.name.slice(0, GENERATED_PREFIX_MAX - ending.length)}${ending}`;
  pod.spec.hostname = `${job.metadata.name}-${index}`;
  for (const container of [...pod.spec.containers, ...(pod.spec.initContainers ?? [])]) {
    const { env = [] } = container;
    if (env.some(({ name }) => name === INDEX_VARIABLE)) continue;
    const fieldRef = { fieldPath: `metadata.labels['${INDEX}']` };
    container.env = [...env, { name: INDEX_VARIABLE, valueFrom: { fieldRef } }];
  }
  return pod;
}

const INDEX_VARIABLE = 'JOB_COMPLETION_INDEX';
/**
 * The maximum length of a `generateName` prefix. The API server appends five characters, and the name may
 * have 63.
 */
const GENERATED_PREFIX_MAX = 58;

function withSuspended(job: CachedJob, conditions: JobCondition[], now: string): JobCondition[] {
  const old = getCondition(conditions, 'Suspended');
  const isSuspended = job.spec.suspend === true;
  if (isSuspended === (old?.status === 'True') || (old === undefined && !isSuspended)) return conditions;
  const [reason, message] = isSuspended ? ['JobSuspended', 'Job suspended'] : ['JobResumed', 'Job resumed'];
  const status = isSuspended ? 'True' : 'False';
  return setCondition(conditions, { type: 'Suspended', status, reason, message, lastProbeTime: now }, now);
}
