import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getCondition, Job, newControllerRef, type NewObject, Pod } from '@kubelab/api';
import { failing, type FakeKubeClient } from '@kubelab/client/testing';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { podSpec, startHarness, type Harness } from '../testing/harness.ts';
import { ttlAfterFinishedController } from '../ttl-after-finished/controller.ts';
import { jobController } from './controller.ts';
import { INDEX_FAILURES, indexOf, parseIndexes, rangesText } from './indexes.ts';
import { TRACKING } from './count.ts';

fc.configureGlobal({ seed: 1 });

const labels = { 'batch.kubernetes.io/job-name': 'sum' };
const sum = (spec: Partial<Job['spec']> = {}): NewObject<Job> => ({
  metadata: { name: 'sum', namespace: 'default' },
  spec: {
    completions: 3,
    parallelism: 2,
    backoffLimit: 2,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { ...podSpec, restartPolicy: 'Never' } },
    ...spec,
  },
});
const start = (spec: Partial<Job['spec']> = {}, more?: (client: FakeKubeClient) => void): Promise<Harness> =>
  startHarness((deps) => [jobController(deps), ttlAfterFinishedController(deps)], {
    prepare: (client) => {
      client.seed(Job, sum(spec));
      more?.(client);
    },
  });
const status = ({ client }: Harness) => client.find(Job, 'default/sum')?.status;
const running = ({ client }: Harness) =>
  client
    .objects(Pod)
    .filter((pod) => pod.status?.phase === undefined && pod.metadata.deletionTimestamp === undefined);
const finish = async (harness: Harness, pod: Pod | undefined, phase: 'Succeeded' | 'Failed') => {
  assert(pod !== undefined);
  harness.client.mutate(Pod, `default/${pod.metadata.name}`, (object) => {
    object.status = { phase };
  });
  await harness.quiet();
};
const condition = (harness: Harness, type: string) => getCondition(status(harness)?.conditions, type);

test('a Job runs at most spec.parallelism pods at a time, and is Complete once spec.completions pods have succeeded', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  assert.equal(running(harness).length, 2);
  assert.deepEqual(running(harness)[0]?.metadata.finalizers, [TRACKING]);
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.equal(running(harness).length, 2);
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.equal(running(harness).length, 1);
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.equal(running(harness).length, 0);
  assert.deepEqual([status(harness)?.succeeded, status(harness)?.active ?? 0], [3, 0]);
  assert.equal(condition(harness, 'Complete')?.status, 'True');
  assert.ok(status(harness)?.completionTime);
  assert.equal(harness.events.at(-1)?.reason, 'Completed');
  assert(harness.client.objects(Pod).every(({ metadata }) => (metadata.finalizers ?? []).length === 0));
});

test('JOB-1 a finished pod goes through uncountedTerminatedPods before it is counted and the Job becomes Complete', async (t) => {
  const seen: string[] = [];
  const harness = await start({ completions: 1, parallelism: 1 });
  t.after(harness.stop);
  harness.client.intercept(({ verb, resource }) => {
    if (verb !== 'update' || resource !== 'jobs') return undefined;
    const { succeeded = 0, uncountedTerminatedPods, conditions = [] } = status(harness) ?? {};
    const listed = uncountedTerminatedPods?.succeeded?.length ?? 0;
    seen.push([succeeded, listed, ...conditions.map(({ type }) => type)].join(' '));
  });
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.deepEqual([...new Set(seen)], ['0 0', '0 1 SuccessCriteriaMet']);
  assert.deepEqual(status(harness)?.uncountedTerminatedPods, {});
  assert.deepEqual([status(harness)?.succeeded, condition(harness, 'Complete')?.status], [1, 'True']);
});

test('pods deleted because the Job failed count as failed; pods deleted because parallelism was lowered do not', async (t) => {
  const less = await start({ completions: 10, parallelism: 4 });
  t.after(less.stop);
  less.client.mutate(Job, 'default/sum', (job) => {
    job.spec.parallelism = 1;
  });
  await less.quiet();
  assert.deepEqual([running(less).length, status(less)?.failed ?? 0], [1, 0]);
  const late = await start({ activeDeadlineSeconds: 30 });
  t.after(late.stop);
  await late.pass(31_000);
  assert.deepEqual([status(late)?.failed, condition(late, 'Failed')?.reason], [2, 'DeadlineExceeded']);
});

test('a Job that is being deleted neither creates nor deletes pods', async (t) => {
  const harness = await start({}, (client) =>
    client.mutate(Job, 'default/sum', (job) => {
      job.metadata.finalizers = ['example.com/wait'];
    }),
  );
  t.after(harness.stop);
  await harness.client.delete(Job, { namespace: 'default', name: 'sum' });
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.equal(running(harness).length, 1);
});

test('an Indexed Job can be scaled down and up, and drops indexes that are out of range', async (t) => {
  const harness = await start({ completionMode: 'Indexed', completions: 4, parallelism: 4 });
  t.after(harness.stop);
  const resize = async (count: number) => {
    harness.client.mutate(Job, 'default/sum', (job) => {
      job.spec.completions = count;
      job.spec.parallelism = count;
    });
    await harness.quiet();
  };
  await finish(harness, running(harness)[3], 'Succeeded');
  assert.equal(status(harness)?.completedIndexes, '3');
  await resize(2);
  assert.deepEqual(running(harness).map(indexOf), [0, 1]);
  assert.deepEqual([status(harness)?.completedIndexes, status(harness)?.succeeded ?? 0], [undefined, 0]);
  await resize(3);
  assert.deepEqual(running(harness).map(indexOf), [0, 1, 2]);
});

test('a Job whose spec.managedBy names another controller gets no pods and no status', async (t) => {
  const harness = await start({ managedBy: 'example.com/queue' });
  t.after(harness.stop);
  assert.deepEqual([running(harness).length, status(harness)], [0, undefined]);
});

test('failed pods are retried with exponential backoff, and too many failures fail the Job', async (t) => {
  const harness = await start({ completions: 1, parallelism: 1 });
  t.after(harness.stop);
  await finish(harness, running(harness)[0], 'Failed');
  assert.equal(running(harness).length, 0);
  await harness.pass(10_100);
  assert.equal(running(harness).length, 1);
  await finish(harness, running(harness)[0], 'Failed');
  await harness.pass(20_100);
  await finish(harness, running(harness)[0], 'Failed');
  assert.equal(condition(harness, 'Failed')?.reason, 'BackoffLimitExceeded');
  assert.equal(status(harness)?.failed, 3);
});

test('an Indexed Job gives each pod its index and reruns only those that failed', async (t) => {
  const harness = await start({ completionMode: 'Indexed', parallelism: 3 });
  t.after(harness.stop);
  assert.deepEqual(running(harness).map(indexOf), [0, 1, 2]);
  const [zero, one, two] = running(harness);
  assert.equal(one?.spec.hostname, 'sum-1');
  await finish(harness, zero, 'Succeeded');
  await finish(harness, two, 'Succeeded');
  await finish(harness, one, 'Failed');
  assert.equal(status(harness)?.completedIndexes, '0,2');
  await harness.pass(10_100);
  assert.deepEqual(running(harness).map(indexOf), [1]);
});

test('a suspended Job deletes its pods without counting them as failed, and continues when resumed', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  const suspend = async (isSuspended: boolean) => {
    harness.client.mutate(Job, 'default/sum', (job) => {
      job.spec.suspend = isSuspended;
    });
    await harness.quiet();
  };
  await suspend(true);
  assert.deepEqual([harness.client.objects(Pod).length, status(harness)?.failed ?? 0], [0, 0]);
  assert.equal(condition(harness, 'Suspended')?.status, 'True');
  await suspend(false);
  assert.equal(running(harness).length, 2);
});

test('a Job fails at activeDeadlineSeconds even if no watch event arrives, and is deleted after its TTL', async (t) => {
  const harness = await start({ activeDeadlineSeconds: 30, ttlSecondsAfterFinished: 60 });
  t.after(harness.stop);
  await harness.pass(31_000);
  assert.equal(condition(harness, 'Failed')?.reason, 'DeadlineExceeded');
  assert.equal(running(harness).length, 0);
  await harness.pass(61_000);
  const job = harness.client.find(Job, 'default/sum');
  assert(job === undefined || job.metadata.deletionTimestamp !== undefined);
});

test('JOB-3 a failing Job gets the FailureTarget condition at once, and Failed only after its last pod has terminated', async (t) => {
  const harness = await startHarness((deps) => [jobController(deps)], {
    gracefulPods: true,
    prepare: (client) =>
      void client.seed(Job, sum({ activeDeadlineSeconds: 30, podReplacementPolicy: 'Failed' })),
  });
  t.after(harness.stop);
  for (const pod of running(harness)) {
    harness.client.mutate(Pod, `default/${pod.metadata.name}`, (object) => {
      object.spec.nodeName = 'node-1';
    });
  }
  await harness.pass(31_000);
  assert.equal(condition(harness, 'FailureTarget')?.reason, 'DeadlineExceeded');
  assert.equal(condition(harness, 'Failed'), undefined);
  assert.equal(status(harness)?.terminating, 2);
  for (const pod of harness.client.objects(Pod))
    harness.client.removeNow(Pod, `default/${pod.metadata.name}`);
  await harness.quiet();
  assert.equal(condition(harness, 'Failed')?.reason, 'DeadlineExceeded');
});

const exit = async (harness: Harness, pod: Pod | undefined, exitCode: number) => {
  assert(pod !== undefined);
  harness.client.mutate(Pod, `default/${pod.metadata.name}`, (object) => {
    const finishedAt = new Date(harness.clock.now()).toISOString();
    const state = { terminated: { exitCode, finishedAt } };
    const container = { name: 'web', ready: false, restartCount: 0, image: 'web:1', imageID: '', state };
    object.status = { phase: exitCode === 0 ? 'Succeeded' : 'Failed', containerStatuses: [container] };
  });
  await harness.quiet();
};

test('a failure policy fails the Job on one exit code and ignores another', async (t) => {
  const harness = await start({
    parallelism: 1,
    backoffLimit: 0,
    podFailurePolicy: {
      rules: [
        { action: 'Ignore', onExitCodes: { operator: 'In', values: [3] } },
        { action: 'FailJob', onExitCodes: { containerName: 'web', operator: 'In', values: [42] } },
      ],
    },
  });
  t.after(harness.stop);
  await exit(harness, running(harness)[0], 3);
  await harness.pass(10_100);
  assert.deepEqual([status(harness)?.failed ?? 0, running(harness).length], [0, 1]);
  await exit(harness, running(harness)[0], 42);
  const { reason, message } = condition(harness, 'Failed') ?? {};
  assert.equal(reason, 'PodFailurePolicy');
  assert.match(
    message ?? '',
    /^Container web for pod default\/sum-\S+ failed with exit code 42 matching FailJob rule at index 1$/,
  );
});

test('with backoffLimitPerIndex, one index can fail permanently while the others continue', async (t) => {
  const harness = await start({
    completionMode: 'Indexed',
    parallelism: 3,
    backoffLimit: 100,
    backoffLimitPerIndex: 1,
  });
  t.after(harness.stop);
  const ofIndex = (index: number) => running(harness).find((pod) => indexOf(pod) === index);
  await exit(harness, ofIndex(1), 1);
  await harness.pass(10_100);
  assert.equal(ofIndex(1)?.metadata.annotations?.['batch.kubernetes.io/job-index-failure-count'], '1');
  await exit(harness, ofIndex(1), 1);
  await harness.pass(30_000);
  assert.deepEqual([status(harness)?.failedIndexes, running(harness).map(indexOf)], ['1', [0, 2]]);
  await exit(harness, ofIndex(0), 0);
  await exit(harness, ofIndex(2), 0);
  assert.equal(condition(harness, 'Failed')?.reason, 'FailedIndexes');
});

test('a success policy completes the Job when its leader index has succeeded', async (t) => {
  const successPolicy = { rules: [{ succeededIndexes: '0', succeededCount: 1 }] };
  const harness = await start({ completionMode: 'Indexed', parallelism: 3, successPolicy });
  t.after(harness.stop);
  await exit(harness, running(harness)[0], 0);
  assert.equal(running(harness).length, 0);
  assert.equal(condition(harness, 'SuccessCriteriaMet')?.message, 'Matched rules at index 0');
  assert.equal(condition(harness, 'Complete')?.reason, 'SuccessPolicy');
});

/** Starts an Indexed Job without retries, whose deleted pods stay in Terminating. */
async function startWithSlowPods(spec: Partial<Job['spec']>): Promise<Harness> {
  const metadata = { labels, finalizers: ['example.com/slow'] };
  const template = { ...sum().spec.template, metadata };
  return start({ completionMode: 'Indexed', backoffLimit: 100, backoffLimitPerIndex: 0, template, ...spec });
}

async function suspend(harness: Harness, isSuspended: boolean): Promise<void> {
  harness.client.mutate(Job, 'default/sum', ({ spec }) => {
    spec.suspend = isSuspended;
  });
  await harness.quiet();
}

test('pods that terminate after the success policy is met do not change completedIndexes or failedIndexes', async (t) => {
  const successPolicy = { rules: [{ succeededIndexes: '0' }] };
  const harness = await startWithSlowPods({ parallelism: 3, successPolicy });
  t.after(harness.stop);
  const [leader, second, third] = running(harness);
  await finish(harness, leader, 'Succeeded');
  await finish(harness, second, 'Failed');
  await finish(harness, third, 'Succeeded');
  assert.equal(condition(harness, 'Complete')?.status, 'True');
  const { completedIndexes, failedIndexes, succeeded, failed } = status(harness) ?? {};
  assert.deepEqual([completedIndexes, failedIndexes, succeeded, failed], ['0', '', 1, undefined]);
});

test('once a Job has the FailureTarget condition, deleting its pods or suspending it does not change failedIndexes', async (t) => {
  const harness = await startWithSlowPods({ maxFailedIndexes: 0 });
  t.after(harness.stop);
  await finish(harness, running(harness)[0], 'Failed');
  await suspend(harness, true);
  assert.deepEqual([status(harness)?.failedIndexes, status(harness)?.failed], ['0', 2]);
  assert.deepEqual(
    status(harness)?.conditions?.map(({ type }) => type),
    ['FailureTarget'],
  );
  assert.ok(status(harness)?.startTime);
});

test('pods deleted because the Job is suspended do not count as index failures', async (t) => {
  const harness = await startWithSlowPods({});
  t.after(harness.stop);
  await suspend(harness, true);
  await suspend(harness, false);
  assert.equal(status(harness)?.failedIndexes, '');
  const counts = running(harness).map(({ metadata }) => metadata.annotations?.[INDEX_FAILURES]);
  assert.deepEqual(counts, ['0', '0']);
});

test('JOB-1 the finalizer is removed from a pod that outlives its Job', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  harness.client.removeNow(Job, 'default/sum');
  await harness.quiet();
  assert(harness.client.objects(Pod).every(({ metadata }) => (metadata.finalizers ?? []).length === 0));
});

test('JOB-1 every finished pod is counted once, despite failed writes and pod deletions', async () => {
  const step = fc.record({ fail: fc.boolean(), broken: fc.constantFrom('none', 'patch', 'update') });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), async (steps) => {
      const harness = await start({ completions: 100, parallelism: 1, backoffLimit: 100 });
      const want = { succeeded: 0, failed: 0 };
      for (const { fail, broken } of steps) {
        if (broken !== 'none') harness.client.intercept(failing({ verb: broken }, undefined, 2));
        const [pod] = running(harness);
        assert(pod !== undefined);
        want[fail ? 'failed' : 'succeeded']++;
        await finish(harness, pod, fail ? 'Failed' : 'Succeeded');
        await harness.client
          .delete(Pod, { namespace: 'default', name: pod.metadata.name })
          .catch(() => undefined);
        await harness.pass(700_000);
      }
      harness.stop();
      assert.deepEqual(
        { succeeded: status(harness)?.succeeded ?? 0, failed: status(harness)?.failed ?? 0 },
        want,
      );
    }),
    { numRuns: repetitions(60) },
  );
});

test('index ranges survive a format and parse round trip', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(fc.integer({ min: 0, max: 60 })), (indexes) => {
      const set = new Set(indexes);
      assert.deepEqual(parseIndexes(rangesText(set)), new Set([...set].sort((a, b) => a - b)));
    }),
  );
  assert.equal(rangesText(new Set([0, 2, 3, 4, 9])), '0,2-4,9');
});

test('two consecutive indexes are not formatted as a range', () => {
  assert.equal(rangesText(new Set([0, 1, 3, 4, 5, 7])), '0,1,3-5,7');
});

test('a suspended Job that needs no completions is Complete and not Suspended', async (t) => {
  const harness = await start({ suspend: true, completions: 0 });
  t.after(harness.stop);
  assert.deepEqual(
    status(harness)?.conditions?.map(({ type }) => type),
    ['SuccessCriteriaMet', 'Complete'],
  );
});

test('JOB-1 an adopted pod gets the tracking finalizer and is counted', async (t) => {
  const harness = await start({ completions: 1 }, (client) => {
    client.seed(Pod, { metadata: { name: 'orphan', namespace: 'default', labels }, spec: podSpec });
  });
  t.after(harness.stop);
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.deepEqual([status(harness)?.succeeded, harness.client.objects(Pod).length], [1, 1]);
});

test('with podReplacementPolicy Failed, a terminating pod that was never scheduled has not failed yet', async (t) => {
  const harness = await start({ completions: 1, podReplacementPolicy: 'Failed' });
  t.after(harness.stop);
  await harness.client.delete(Pod, { namespace: 'default', name: running(harness)[0]?.metadata.name ?? '' });
  await harness.quiet();
  assert.deepEqual([status(harness)?.failed, status(harness)?.terminating], [undefined, 1]);
});

test('JOB-1 a pod that a deposed leader has counted is not counted again while the cache shows its finalizer', async (t) => {
  const harness = await start();
  t.after(harness.stop);
  let isBlocked = true;
  const fail = failing({ verb: 'patch', resource: 'pods' }, undefined, 1000);
  harness.client.intercept((action) => (isBlocked ? fail(action) : undefined));
  await finish(harness, running(harness)[0], 'Succeeded');
  assert.equal(status(harness)?.uncountedTerminatedPods?.succeeded?.length, 1);
  harness.client.mutate(Job, 'default/sum', (job) => {
    job.status = { ...job.status, succeeded: 1, uncountedTerminatedPods: {} };
  });
  await harness.quiet();
  isBlocked = false;
  await harness.pass(10_000);
  assert.deepEqual([status(harness)?.succeeded, status(harness)?.uncountedTerminatedPods], [1, {}]);
  assert.equal(harness.client.objects(Pod).filter(({ metadata }) => metadata.finalizers?.length).length, 2);
});

test('JOB-1 a pod keeps its finalizer while its Job exists but is not in the cache', async (t) => {
  const { client, pass, stop } = await startHarness((deps) => [jobController(deps)]);
  t.after(stop);
  for (const verb of ['watch', 'list'] as const)
    client.intercept(failing({ verb, resource: 'jobs' }, undefined, 1000));
  client.dropWatches();
  await pass(10_000);
  const ownerReferences = client.seed(Job, sum()).map((job) => newControllerRef(job, Job));
  const metadata = { name: 'early', namespace: 'default', labels, finalizers: [TRACKING], ownerReferences };
  client.seed(Pod, { metadata, spec: podSpec });
  const finalizers = () => client.find(Pod, 'default/early')?.metadata.finalizers ?? [];
  await pass(10_000);
  assert.deepEqual(finalizers(), [TRACKING]);
  client.removeNow(Job, 'default/sum');
  await pass(10_000);
  assert.deepEqual(finalizers(), []);
});
