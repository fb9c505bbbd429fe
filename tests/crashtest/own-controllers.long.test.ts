/**
 * Runs crashtest with each of kubelab's workload controllers as the operator. The default budget only allows
 * the first trial. Set `CRASHTEST_BUDGET=1h` to run all trials.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { ROOT } from '../support/lab.ts';
import { crashtest, scratch, withoutKubectl } from './support.ts';

const BUDGET = process.env.CRASHTEST_BUDGET ?? '1s';

const labels = { app: 'web' };
const pod = { terminationGracePeriodSeconds: 0, containers: [{ name: 'web', image: 'web:1' }] };
const serving = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
const job = { completions: 2, template: { spec: { ...pod, restartPolicy: 'Never' } } };
const claim = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } },
};

const status = (field: string, value: number) => `wait $it --for=jsonpath={.status.${field}}=${value}`;
const UPDATE = ['rollout status $it', 'set image $it web=web:2', 'rollout status $it'];
const SCALE_DOWN = ['scale $it --replicas=1', status('replicas', 1)];

/** For each workload kind: its API version, its spec, and the kubectl commands to run after creating it. */
const WORKLOADS = {
  Deployment: ['apps/v1', { ...serving, replicas: 2 }, [...UPDATE, ...SCALE_DOWN]],
  StatefulSet: [
    'apps/v1',
    { ...serving, replicas: 2, volumeClaimTemplates: [claim] },
    [...UPDATE, ...SCALE_DOWN],
  ],
  DaemonSet: ['apps/v1', serving, UPDATE],
  ReplicaSet: ['apps/v1', { ...serving, replicas: 2 }, [status('readyReplicas', 2), ...SCALE_DOWN]],
  Job: ['batch/v1', job, ['wait $it --for=condition=Complete']],
  // Setting an old `lastScheduleTime` creates a missed start. The controller runs that Job immediately, so
  // the test need not wait for the schedule.
  CronJob: [
    'batch/v1',
    { schedule: '@yearly', suspend: true, successfulJobsHistoryLimit: 0, jobTemplate: { spec: job } },
    [
      `patch $it --subresource=status --type=merge -p '{"status":{"lastScheduleTime":"2020-01-01T00:00:00Z"}}'`,
      `patch $it -p '{"spec":{"suspend":false}}'`,
      'wait $it --for=jsonpath={.status.lastSuccessfulTime}',
    ],
  ],
} as const;

suite('crashtest finds nothing in the controller of', { concurrency: 2, skip: withoutKubectl }, () => {
  for (const [kind, [apiVersion, spec, steps]] of Object.entries(WORKLOADS))
    test(kind, async (t) => {
      const folder = await scratch(t);
      const [config, manifest] = [join(folder, 'lab.yaml'), join(folder, 'web.json')];
      const controller = `${kind.toLowerCase()}-controller`;
      await writeFile(config, `controllerManagerExtraArgs: {controllers: "*,-${controller}"}`);
      await writeFile(manifest, JSON.stringify({ apiVersion, kind, metadata: { name: 'web' }, spec }));
      const commands = [`create --validate=false -f ${manifest}`, ...steps].map((step) => `kubectl ${step}`);
      const { code, stdout, stderr } = await crashtest(
        folder,
        `--config=${config}`,
        `--budget=${BUDGET}`,
        `--workload=it=${kind}/web && ${commands.join(' && ')}`,
        '--',
        'sh',
        '-c',
        `exec "$0" controller-manager --kubeconfig "$KUBECONFIG" --controllers ${controller} --secure-port 0`,
        join(ROOT, 'kubelab'),
      );
      assert.equal(code, 0, stdout + stderr);
      t.diagnostic(`${kind}: ${stdout.trim()}`);
    });
});
