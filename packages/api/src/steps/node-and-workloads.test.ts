/** Tests the validation of Nodes, and of workload fields outside the pod template. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../testing/problems.ts';

const NODES: Place = ['', 'nodes'];
const CLASSES: Place = ['node.k8s.io', 'runtimeclasses'];
const SETS: Place = ['apps', 'statefulsets'];
const JOBS: Place = ['batch', 'jobs'];
const CRON_JOBS: Place = ['batch', 'cronjobs'];
const FLOWS: Place = ['flowcontrol.apiserver.k8s.io', 'flowschemas'];
const LEVELS: Place = ['flowcontrol.apiserver.k8s.io', 'prioritylevelconfigurations'];

test('a node can have one pod CIDR per IP family', () => {
  const node = (...podCIDRs: string[]) => ({ spec: { podCIDR: podCIDRs[0], podCIDRs } });
  assert.equal(problems(NODES, node('10.1.0.0/24', 'fd00::/64')), '');
  assert.match(
    problems(NODES, node('10.1.0.0/24', '10.2.0.0/24')),
    /no more than one CIDR for each IP family$/,
  );
  assert.match(
    problems(NODES, node('10.1.0.0/24', '10.1.0.0/24')),
    /no more than one CIDR for each IP family/,
  );
  assert.match(
    problems(NODES, node('10.2.0.0/24'), node('10.1.0.0/24')),
    /may not change podCIDR except from/,
  );
});

test('a kubelet config source must name a ConfigMap key', () => {
  const map = { namespace: 'kube-system', name: 'kubelet', kubeletConfigKey: 'kubelet' };
  const source = (configMap?: object) => problems(NODES, { spec: { configSource: { configMap } } }, {});
  assert.equal(source(map), '');
  assert.match(source(), /^spec\.configSource: .*exactly one reference subfield must be non-nil$/);
  assert.match(source({ ...map, uid: 'u' }), /configMap\.uid: Forbidden: uid must not be set in spec$/);
  assert.match(source({ ...map, name: '' }), /configMap\.name: Required value$/);
  const used = { status: { config: { active: { configMap: map } } } };
  assert.match(problems(NODES, used, {}), /status\.config\.active\.configMap\.uid: Required value/);
});

test('a RuntimeClass needs a valid overhead and unique tolerations', () => {
  const overhead = (podFixed: object) => problems(CLASSES, { handler: 'runc', overhead: { podFixed } });
  assert.equal(overhead({ cpu: '10m', memory: '1Mi' }), '');
  assert.match(overhead({ cpu: '-1' }), /^overhead\.limits\[cpu\]: .*greater than or equal to 0$/);
  assert.match(overhead({ disk: '1' }), /must be a standard resource/);
  const toleration = { key: 'a', operator: 'Exists' };
  const tolerations = [toleration, { ...toleration, effect: 'NoExecute' }, toleration];
  assert.match(
    problems(CLASSES, { handler: 'runc', scheduling: { tolerations } }),
    /^scheduling\.tolerations\[2\]: Duplicate value/,
  );
});

const template = (spec: object = {}) => ({
  metadata: { labels: { app: 'a' } },
  spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
});
const set = (spec: object) => ({
  spec: { selector: { matchLabels: { app: 'a' } }, serviceName: 's', template: template(), ...spec },
});

test("a StatefulSet's claim templates and service name are validated on create", () => {
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'] } };
  const bad = set({ volumeClaimTemplates: [claim], serviceName: 'a.b' });
  assert.match(
    problems(SETS, bad),
    /^spec\.volumeClaimTemplates\[0\]\.spec\.resources\[storage\]: Required value\n(.*\n)*spec\.serviceName: Invalid value: "a\.b"/,
  );
  assert.equal(problems(SETS, { spec: { ...bad.spec, replicas: 3 } }, bad), '');
  const update = (maxUnavailable: unknown) =>
    problems(SETS, set({ updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable } } }));
  assert.equal(update('50%'), '');
  assert.match(update(0), /maxUnavailable: Invalid value: 0: cannot be 0$/);
  assert.match(update('101%'), /must not be greater than 100%$/);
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

test("TZ= in a CronJob's schedule is rejected, unless the stored schedule already uses it", () => {
  const cron = (schedule: string, timeZone?: string) => ({
    spec: { schedule, timeZone, jobTemplate: { spec: { template: template({ restartPolicy: 'Never' }) } } },
  });
  const old = cron('TZ=UTC 0 * * * *');
  assert.match(
    problems(CRON_JOBS, old),
    /^spec\.schedule: .*cannot use TZ or CRON_TZ in schedule, use timeZone/,
  );
  assert.equal(problems(CRON_JOBS, cron('TZ=UTC 5 * * * *'), old), '');
  assert.match(
    problems(CRON_JOBS, cron('TZ=UTC 5 * * * *', 'UTC'), old),
    /cannot use both timeZone field and TZ/,
  );
});

test('the mandatory flow schemas and priority levels cannot be changed', () => {
  const limited = { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: 'Reject' } };
  const level = (name: string, spec: object) => problems(LEVELS, { metadata: { name }, spec });
  assert.equal(level('catch-all', { type: 'Limited', limited }), '');
  assert.match(
    level('catch-all', { type: 'Limited', limited: { ...limited, nominalConcurrencyShares: 6 } }),
    /^spec: .*spec of 'catch-all' must equal the fixed value$/,
  );
  assert.equal(level('exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 7 } }), '');
  assert.match(level('exempt', { type: 'Limited', limited }), /must be 'Exempt' if and only if/);
  const schema = { matchingPrecedence: 10_000, priorityLevelConfiguration: { name: 'catch-all' } };
  assert.match(
    problems(FLOWS, { metadata: { name: 'catch-all' }, spec: schema }),
    /^spec: .*spec of 'catch-all' must equal the fixed value$/,
  );
});

test('the rules of a flow schema must have known verbs and valid paths', () => {
  const subjects = [{ kind: 'User', user: { name: 'a' } }];
  const rule = (verbs: string[], nonResourceURLs: string[]) =>
    problems(FLOWS, {
      spec: {
        priorityLevelConfiguration: { name: 'a' },
        rules: [{ subjects, nonResourceRules: [{ verbs, nonResourceURLs }] }],
      },
    });
  assert.equal(rule(['get'], ['/', '/healthz', '/apis/*']), '');
  assert.match(rule(['post'], ['/']), /verbs: Unsupported value: \["post"\]/);
  assert.match(rule(['*', 'get'], ['*', '/a']), /other verbs\n.*other non-resource URLs$/);
  assert.match(rule(['get'], ['/a*']), /wildcard can only do suffix matching$/);
  assert.match(rule(['get'], ['//a']), /must not contain double slash$/);
});
