import type { Scenarios, Stage } from '../stage.ts';
import { job, named, quota } from './objects.ts';

async function ends(s: Stage, name: string, condition: 'Complete' | 'Failed'): Promise<void> {
  await s.until(`jobs/${name}`, `status.conditions.${condition}.status`, 'True');
}

const LONG = { seconds: 3600 };

export const batch: Scenarios = {
  async 'cron-job'(s) {
    const jobTemplate = { spec: job('', {}, LONG).spec };
    await s.create('cronjobs', {
      ...named('wrong'),
      spec: { schedule: '61 * * * *', timeZone: 'Nowhere', jobTemplate },
    });
    await s.create('cronjobs', {
      ...named('tick'),
      spec: { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate },
    });
    await s.until('jobs', 'items.0.status.ready', 1);
    await s.patch('cronjobs/tick', { spec: { suspend: true } });
    await s.see('cronjobs', 'jobs');
    await s.kubectl('get cronjobs');
    await s.delete('cronjobs/tick');
    await s.until('pods', 'count', 0);
  },

  async 'job-that-completes'(s) {
    await s.create('jobs', job('plain', { completions: 2, parallelism: 2 }));
    await s.create('jobs', job('indexed', { completions: 2, completionMode: 'Indexed' }));
    for (const name of ['plain', 'indexed']) await ends(s, name, 'Complete');
    await s.see('jobs', 'pods');
    await s.kubectl('get jobs');
    await s.patch('jobs/plain', { spec: { completions: 3 } });
    await s.patch('jobs/plain', { spec: { ttlSecondsAfterFinished: 0 } });
    await s.delete('jobs/indexed');
    await s.until('jobs', 'count', 0);
    await s.until('pods', 'count', 2);
    await s.see('pods');
  },

  async 'job-that-fails'(s) {
    const failing = { exitCode: 42 };
    const podFailurePolicy = {
      rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [42] } }],
    };
    await s.create('jobs', job('retried', { backoffLimit: 1 }, failing));
    await s.create('jobs', job('policy', { podFailurePolicy }, failing));
    await s.create(
      'jobs',
      job(
        'indexes',
        { completions: 2, parallelism: 2, completionMode: 'Indexed', backoffLimitPerIndex: 0 },
        failing,
      ),
    );
    await s.create('jobs', job('late', { activeDeadlineSeconds: 5 }, LONG));
    for (const name of ['retried', 'policy', 'indexes', 'late']) await ends(s, name, 'Failed');
    await s.see('jobs', 'pods');
    await s.kubectl('get jobs');
  },

  async 'job-suspended-and-evicted'(s) {
    const podFailurePolicy = {
      rules: [{ action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget' }] }],
    };
    await s.create('jobs', job('work', { suspend: true, backoffLimit: 0, podFailurePolicy }, LONG));
    await s.until('jobs/work', 'status.conditions.Suspended.status', 'True');
    await s.see('jobs');
    await s.patch('jobs/work', { spec: { suspend: false } });
    await s.until('jobs/work', 'status.ready', 1);
    await s.evict();
    await s.until('events?fieldSelector=reason=SuccessfulCreate', 'count', 2);
    await s.until('jobs/work', 'status.ready', 1);
    await s.see('jobs', 'pods');
  },

  async 'job-under-quota'(s) {
    await s.create('resourcequotas', quota({ pods: '1', 'count/jobs.batch': '1' }));
    await s.until('resourcequotas/quota', 'status.used.count/jobs.batch', 0);
    await s.create('jobs', job('work', { parallelism: 2 }, LONG));
    await s.until('jobs/work', 'status.ready', 1);
    await s.create('jobs', job('second'));
    await s.see('jobs', 'resourcequotas');
  },

  async 'job-policies'(s) {
    const successPolicy = { rules: [{ succeededIndexes: '0' }] };
    await s.create('jobs', job('enough', { completions: 3, completionMode: 'Indexed', successPolicy }));
    await s.create('jobs', job('elsewhere', { managedBy: 'example.com/queue' }));
    await s.create(
      'jobs',
      job('elastic', { completions: 2, parallelism: 2, completionMode: 'Indexed' }, LONG),
    );
    await ends(s, 'enough', 'Complete');
    await s.until('jobs/elastic', 'status.ready', 2);
    await s.patch('jobs/elastic', { spec: { completions: 1, parallelism: 1 } });
    await s.until('jobs/elastic', 'status.ready', 1);
    await s.patch('jobs/elastic', { spec: { suspend: true } });
    await s.until('pods', 'count', 1);
    await s.see('jobs', 'pods');
  },
};
