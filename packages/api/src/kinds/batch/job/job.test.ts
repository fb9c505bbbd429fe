import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems, template } from '../../../testing/problems.ts';

const JOBS: Place = ['batch', 'jobs'];

const selecting = (manualSelector: boolean) => ({
  spec: {
    manualSelector,
    selector: { matchLabels: { app: 'a' } },
    template: template({ restartPolicy: 'Never' }),
  },
});

test('the pod template of a suspended Job without pods can change only in its scheduling and resource fields', () => {
  const job = (pod: object, status: object = {}, suspend = true) => ({
    spec: {
      suspend,
      manualSelector: true,
      selector: { matchLabels: { app: 'a' } },
      template: template({ restartPolicy: 'Never', ...pod }),
    },
    status,
  });
  const more = { containers: [{ name: 'c', image: 'i', resources: { requests: { cpu: '2' } } }] };
  const other = { containers: [{ name: 'c', image: 'other' }] };
  const placed = { nodeSelector: { disk: 'ssd' }, affinity: { nodeAffinity: {} } };
  const started = { startTime: '2026-01-01T00:00:00Z' };
  const stopped = { ...started, conditions: [{ type: 'Suspended', status: 'True' }] };
  for (const status of [{}, stopped]) {
    assert.equal(problems(JOBS, job(more), job({}, status)), '');
    assert.equal(problems(JOBS, job(placed), job({}, status)), '');
    assert.match(problems(JOBS, job(other), job({}, status)), /^spec\.template\.spec: .*field is immutable$/);
  }
  for (const old of [job({}, started), job({}, { active: 1 }), job({}, {}, false)])
    assert.match(problems(JOBS, job(more), old), /^spec\.template: .*field is immutable$/);
});

test("a job's managedBy and restart policy are validated", () => {
  const job = (spec: object, restartPolicy = 'Never') =>
    problems(JOBS, {
      spec: {
        manualSelector: true,
        selector: { matchLabels: { app: 'a' } },
        template: template({ restartPolicy }),
        ...spec,
      },
    });
  assert.equal(job({ managedBy: 'example.com/queue' }), '');
  assert.match(job({ managedBy: 'queue' }), /^spec\.managedBy: .*must be a domain-prefixed path/);
  assert.match(job({ managedBy: `a.b/${'c'.repeat(60)}` }), /^spec\.managedBy: Too long/);
  const podFailurePolicy = { rules: [] };
  assert.match(
    job({ podFailurePolicy }, 'Always'),
    /^spec\.template\.spec\.restartPolicy: Required value.*$/,
  );
  assert.match(job({ podFailurePolicy }, 'OnFailure'), /only "Never" is supported when podFailurePolicy is/);
});

test('the selector of a stored Job is not checked against the generated one', () => {
  assert.equal(problems(JOBS, selecting(false), selecting(true)), '');
});

test('the annotations that name a Workload come as a pair, and are immutable', () => {
  const job = (annotations: object) => ({ ...selecting(true), metadata: { annotations } });
  const [workload, group] = ['scheduling.k8s.io/workload-name', 'scheduling.k8s.io/group-template-name'];
  const both = job({ [workload]: 'w', [group]: 'g' });
  assert.equal(problems(JOBS, both), '');
  assert.match(problems(JOBS, job({ [workload]: 'w' })), /^metadata\S+group-template-name\]: Required value/);
  assert.match(problems(JOBS, job({ [workload]: 'w' }), both), /^\S+group-template-name\]: .*is immutable$/);
});
