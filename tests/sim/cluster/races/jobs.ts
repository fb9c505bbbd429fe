import { CronJob, Job, Lease, Pod } from '@kubelab/api';
import { must } from '@kubelab/component-base';
import type { Caller } from '../world/api-connection.ts';
import { FINALIZER, MANAGER, type Races } from './stage.ts';

type Stage = Parameters<Races[string]>[0];

/** Deletes the Lease while its holder cannot notice, so that two controller managers run for two seconds. */
async function startSecondLeader({ cluster, leader, sleep, user, until, state, lag }: Stage, late: string) {
  const first = leader();
  const second = must(cluster.processes.find((one) => one !== first && one.name.startsWith('controller-')));
  const renewed = state.named(Lease, MANAGER);
  await until(() => state.named(Lease, MANAGER) !== renewed);
  const isRenewal = ({ connection, request }: Caller) =>
    connection.client === run && request.path.endsWith(MANAGER);
  const { run } = first;
  cluster.api.interceptors.add((caller) => (isRenewal(caller) ? sleep(5000) : undefined));
  await user.send('delete a Lease', MANAGER, (client) =>
    client.delete(Lease, { name: MANAGER, namespace: 'kube-system' }),
  );
  await until(() => state.named(Lease, MANAGER));
  void lag(late, 4000, second);
  await sleep(200);
}

const everyMinute = (spec: object, jobSpec: object) => ({
  spec: { schedule: '* * * * *', timeZone: 'UTC', jobTemplate: { spec: jobSpec }, ...spec },
});

export const JOB_RACES: Races = {
  async 'a Job changes behind its controller'({
    startJob,
    patch,
    until,
    get,
    lag,
    hold,
    ready,
    pods,
    sleep,
    expect,
  }) {
    await startJob(2, { ttlSecondsAfterFinished: 2 });
    await until(() => ready('task')[0]);
    await patch(Job, 'task', { spec: { suspend: true } });
    await until(() => pods('task').length === 0);
    await patch(Job, 'task', { spec: { suspend: false } });
    expect(!get(Job, 'task')?.status?.failed, 'the pods of a suspended Job do not count as failed');
    await until(() => get(Job, 'task')?.status?.uncountedTerminatedPods?.succeeded);
    await lag('jobs', 2000);
    await until(() => get(Job, 'task')?.status?.completionTime);
    await sleep(100);
    await Promise.all([lag('jobs', 4000), patch(Job, 'task', { spec: { ttlSecondsAfterFinished: 3600 } })]);
    expect(get(Job, 'task'), 'a Job is kept until its new TTL expires');
    void patch(Job, 'task', { spec: { ttlSecondsAfterFinished: 0 } });
    await until(() => !get(Job, 'task'));
    await startJob(0);
    const name = () => pods('task')[0]?.metadata.name ?? '';
    const finalizers = () => pods('task')[0]?.metadata.finalizers ?? [];
    await hold(/^job patch/, () =>
      patch(Pod, name(), { metadata: { finalizers: [...finalizers(), FINALIZER] } }),
    );
    expect(!(await until(() => !finalizers().includes(FINALIZER), 1000)), "the user's finalizer is kept");
    await patch(Pod, name(), { metadata: { finalizers: null } });
  },

  async 'two leaders count a pod'(stage) {
    await stage.startJob(2, { completions: 2 });
    await stage.hold(/^job patch/, () => startSecondLeader(stage, 'pods'));
  },

  async 'a second leader sees a pod before its Job'(stage) {
    await startSecondLeader(stage, 'jobs');
    await stage.startJob(3);
    await stage.sleep(1000);
    stage.expect(
      stage.pods('task').every(({ metadata }) => metadata.finalizers?.length),
      'running pods keep their finalizer',
    );
  },

  async 'a CronJob sees its status late'({ create, jobSpec, hold, lag, patch, until, get }) {
    await create(
      CronJob,
      'report',
      everyMinute({ concurrencyPolicy: 'Replace', successfulJobsHistoryLimit: 0 }, jobSpec(1)),
    );
    // The edit makes every status update fail until the Job has finished.
    await hold(/^cronjob create/, () => {
      void lag('cronjobs', 4000);
      return patch(CronJob, 'report', { metadata: { labels: { edited: 'yes' } } });
    });
    await until(() => get(CronJob, 'report')?.status?.lastScheduleTime);
    await lag('cronjobs', 2000);
  },

  async 'a CronJob sees its Job late'({ create, jobSpec, hold, lag, state, expect, sleep }) {
    await create(CronJob, 'report', everyMinute({ concurrencyPolicy: 'Forbid' }, jobSpec(5)));
    await hold(/^cronjob create/, () => void lag('jobs', 62_000));
    await sleep(61_000);
    expect(state.all(Job).length === 1, 'a CronJob with the policy Forbid runs one Job at a time');
  },
};
