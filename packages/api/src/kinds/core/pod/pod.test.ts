/** Tests each rule for pods and jobs with the smallest object that violates it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyDefaults, prepareForCreate, prepareForUpdate } from '../../../steps/prepare.ts';
import { fieldErrorMessage } from '../../../field-errors.ts';
import type { Pod } from '../../../generated/types.ts';
import type { KubeObject } from '../../../meta.ts';
import { validate } from '../../../steps/validate.ts';
import { keepToResources } from './strategy.ts';
import { validatePod } from './validation.ts';

const PODS = { group: '', resource: 'pods', namespaced: true, hasStatus: true };
const JOBS = { group: 'batch', resource: 'jobs', namespaced: true, hasStatus: true };
type Resource = typeof PODS;

const container = { name: 'c', image: 'i' };
const metadata = { name: 'x', namespace: 'ns', uid: 'u', creationTimestamp: '2026-01-01T00:00:00Z' };

function created(rt: Resource, fields: object): KubeObject {
  const object = structuredClone({ metadata, ...fields }) as unknown as KubeObject;
  applyDefaults(rt, object);
  prepareForCreate(rt, object);
  return object;
}

const problems = (rt: Resource, fields: object): string[] =>
  validate(rt, created(rt, fields)).map(fieldErrorMessage);
const pod = (spec: object, more: object = {}) => ({
  metadata,
  spec: { containers: [container], ...spec },
  ...more,
});
const withContainer = (fields: object, spec: object = {}) =>
  pod({ containers: [{ ...container, ...fields }], ...spec });

const selected = { labelSelector: { matchLabels: { a: 'b' } }, topologyKey: 'k' };
const antiAffinity = (term: object) => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
});

const BAD_PODS: [name: string, object, RegExp][] = [
  [
    'a nodeName while it has scheduling gates',
    pod({ nodeName: 'n', schedulingGates: [{ name: 'g' }] }),
    /^spec\.nodeName: Forbidden: cannot be set until/,
  ],
  [
    'a network sysctl with hostNetwork',
    pod({ hostNetwork: true, securityContext: { sysctls: [{ name: 'net.core.somaxconn', value: '1' }] } }),
    /may not be specified when 'hostNetwork' is true/,
  ],
  [
    'Windows options on Linux',
    pod({ os: { name: 'linux' }, securityContext: { windowsOptions: {} } }),
    /windows options cannot be set for a linux pod/,
  ],
  [
    'Linux options on Windows',
    withContainer({ securityContext: { privileged: true } }, { os: { name: 'windows' } }),
    /securityContext\.privileged: Forbidden: cannot be set for a windows pod/,
  ],
  [
    'a claim without a source',
    pod({ resourceClaims: [{ name: 'gpu' }] }),
    /must specify one of: `resourceClaimName`/,
  ],
  [
    'a claim named twice',
    pod({
      resourceClaims: [
        { name: 'gpu', resourceClaimName: 'a' },
        { name: 'gpu', resourceClaimName: 'b' },
      ],
    }),
    /resourceClaims\[1\]\.name: Duplicate value/,
  ],
  [
    'a container with an unknown claim',
    withContainer({ resources: { claims: [{ name: 'gpu' }] } }),
    /must be one of the names in pod\.spec\.resourceClaims which is empty/,
  ],
  [
    'pod-level requests below the containers’',
    withContainer({ resources: { requests: { cpu: '2' } } }, { resources: { requests: { cpu: '1' } } }),
    /must be greater than or equal to aggregate container requests of 2/,
  ],
  [
    'label keys without a selector',
    pod(antiAffinity({ topologyKey: 'k', matchLabelKeys: ['a'] })),
    /must not be specified when labelSelector is not set/,
  ],
  [
    'label keys that are also in the selector',
    {
      ...pod(antiAffinity({ ...selected, matchLabelKeys: ['a'] })),
      metadata: { ...metadata, labels: { a: 'b' } },
    },
    /exists in both matchLabelKeys and labelSelector/,
  ],
  [
    'two projected files with the same name',
    pod({
      volumes: [
        {
          name: 'v',
          projected: {
            sources: [
              { secret: { name: 's', items: [{ key: 'k', path: 'p' }] } },
              { configMap: { name: 'm', items: [{ key: 'k', path: 'p' }] } },
            ],
          },
        },
      ],
    }),
    /conflicting duplicate paths/,
  ],
  [
    'huge pages alone',
    withContainer({ resources: { limits: { 'hugepages-2Mi': '2Mi' } } }),
    /HugePages require cpu or memory/,
  ],
  [
    'a deletion cost that is not a number',
    {
      ...pod({}),
      metadata: { ...metadata, annotations: { 'controller.kubernetes.io/pod-deletion-cost': '+1' } },
    },
    /must be a 32bit integer/,
  ],
  [
    'restart rules without a policy',
    withContainer({
      restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [1] } }],
    }),
    /must specify restartPolicy when restart rules are used/,
  ],
  [
    'an iSCSI volume without its target',
    pod({ volumes: [{ name: 'v', iscsi: { lun: 0 } }] }),
    /iscsi\.targetPortal: Required value/,
  ],
  [
    'a CSI volume without a driver',
    pod({ volumes: [{ name: 'v', csi: {} }] }),
    /csi\.driver: Required value/,
  ],
  [
    'a block device that is not from a claim',
    withContainer(
      { volumeDevices: [{ name: 'v', devicePath: '/dev/x' }] },
      { volumes: [{ name: 'v', emptyDir: {} }] },
    ),
    /can only use volume source type of PersistentVolumeClaim or Ephemeral/,
  ],
];
for (const [name, fields, message] of BAD_PODS)
  test(`a pod is rejected for ${name}`, () => assert.match(problems(PODS, fields).join('\n'), message));

const GOOD_PODS: [name: string, object][] = [
  [
    'an odd label value in a preference',
    pod({
      affinity: {
        nodeAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            {
              weight: 1,
              preference: { matchExpressions: [{ key: 'k', operator: 'In', values: ['no label!'] }] },
            },
          ],
        },
      },
    }),
  ],
  ['a container that restarts by its own policy', withContainer({ restartPolicy: 'Never' })],
  [
    'a container with rules',
    withContainer({
      restartPolicy: 'Never',
      restartPolicyRules: [{ action: 'Restart', exitCodes: { operator: 'In', values: [42] } }],
    }),
  ],
  ['an image volume', pod({ volumes: [{ name: 'v', image: { reference: 'nginx:1' } }] })],
];
for (const [name, fields] of GOOD_PODS)
  test(`a pod may have ${name}`, () => assert.deepEqual(problems(PODS, fields), []));

test('a pod with scheduling gates may narrow its node selection, but may not change its pod affinity', () => {
  const term = { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] };
  const required = (...nodeSelectorTerms: object[]) => ({
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  });
  const gated = (spec: object) => created(PODS, pod({ schedulingGates: [{ name: 'g' }], ...spec }));
  const update = (spec: object, old: object) =>
    validate(PODS, { ...gated(spec) }, gated(old))
      .map(fieldErrorMessage)
      .join('\n');
  const narrowed = { matchExpressions: [...term.matchExpressions, { key: 'disk', operator: 'Exists' }] };
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [selected] };
  assert.equal(update({ affinity: { nodeAffinity: required(term) } }, {}), '');
  assert.equal(
    update(
      { affinity: { podAffinity, nodeAffinity: required(narrowed) } },
      { affinity: { podAffinity, nodeAffinity: required(term) } },
    ),
    '',
  );
  assert.match(update({ affinity: { podAffinity } }, {}), /pod updates may not change fields/);
  assert.match(
    update(
      { affinity: { nodeAffinity: required(term, term) } },
      { affinity: { nodeAffinity: required(term) } },
    ),
    /no additions\/deletions to non-empty NodeSelectorTerms list are allowed/,
  );
  assert.match(
    update({}, { nodeSelector: { a: 'b' } }),
    /spec\.nodeSelector: .*only additions to spec\.nodeSelector are allowed/,
  );
});

const job = (spec: object, template: object = {}) => ({
  spec: { template: { spec: { containers: [container], restartPolicy: 'Never' }, ...template }, ...spec },
});
const failing = (rule: object) => job({ podFailurePolicy: { rules: [rule] } });
const onCodes = (more: object) => ({
  action: 'FailJob',
  onExitCodes: { operator: 'In', values: [1], ...more },
});

const BAD_JOBS: [name: string, object, RegExp][] = [
  [
    'a selector of its own',
    job({ selector: { matchLabels: { a: 'b' } } }, { metadata: { labels: { a: 'b' } } }),
    /`selector` not auto-generated/,
  ],
  [
    'labels that are reserved for the generated selector',
    job({}, { metadata: { labels: { 'job-name': 'other' } } }),
    /must be 'x'/,
  ],
  ['exit code 0', failing(onCodes({ values: [0, 1] })), /must not be 0 for the In operator/],
  [
    'an unknown container',
    failing(onCodes({ containerName: 'other' })),
    /must be one of the container or initContainer names/,
  ],
  [
    'FailIndex without its limit',
    failing({ ...onCodes({}), action: 'FailIndex' }),
    /requires the backoffLimitPerIndex to be set/,
  ],
  [
    'a success policy without indexes',
    job({ successPolicy: { rules: [{ succeededCount: 1 }] } }),
    /successPolicy: .*requires indexed completion mode/,
  ],
  [
    'indexes out of order',
    job({
      completions: 5,
      completionMode: 'Indexed',
      successPolicy: { rules: [{ succeededIndexes: '3,1' }] },
    }),
    /error parsing succeededIndexes: non-increasing order/,
  ],
  [
    'maxFailedIndexes without backoffLimitPerIndex',
    job({ completions: 5, completionMode: 'Indexed', maxFailedIndexes: 1 }),
    /backoffLimitPerIndex: Required value: must be set when maxFailedIndexes/,
  ],
  [
    'pods whose names get too long',
    {
      ...job({ completions: 100, completionMode: 'Indexed' }),
      metadata: { ...metadata, name: 'x'.repeat(61) },
    },
    /will not able to create pod with invalid DNS label/,
  ],
];
for (const [name, fields, message] of BAD_JOBS)
  test(`a job is rejected for ${name}`, () => assert.match(problems(JOBS, fields).join('\n'), message));

test('a job with manualSelector can set its own selector', () => {
  const own = { metadata: { labels: { a: 'b' } } };
  assert.deepEqual(
    problems(JOBS, job({ manualSelector: true, selector: { matchLabels: { a: 'b' } } }, own)),
    [],
  );
});

test('a stored pod with a now-invalid spec can be relabelled, but new spec errors are rejected', () => {
  const stored = created(PODS, pod({ schedulerName: 's', hostname: 'Not A Name' }));
  stored.metadata.resourceVersion = '1';
  const labelled = structuredClone(stored);
  labelled.metadata.labels = { tier: 'web' };
  assert.deepEqual(validate(PODS, labelled, stored), []);
  const renamed = structuredClone(stored);
  (renamed as KubeObject & { spec: { hostname: string } }).spec.hostname = 'Nor This';
  const found = validate(PODS, renamed, stored).map(fieldErrorMessage);
  assert.match(found.join('\n'), /^spec\.hostname: Invalid value: "Nor This"/);
});

test("pod-level requests default to the sum of the container requests, or to the pod's limits if there are none", () => {
  const limits = { cpu: '1', memory: '1Gi' };
  const requestsWith = (...all: object[]) => {
    const containers = all.map((resources, index) => ({ ...container, name: `c${index}`, resources }));
    return (created(PODS, pod({ resources: { limits }, containers })) as Pod).spec.resources?.requests;
  };
  const memory = (amount: string) => ({ requests: { memory: amount } });
  assert.deepEqual(requestsWith({}), limits);
  assert.deepEqual(requestsWith(memory('50Mi'), memory('30Mi')), { cpu: '1', memory: '80Mi' });
  assert.deepEqual(requestsWith({ limits: { cpu: '50m' } }, memory('100M')), { cpu: '50m', memory: '100M' });
});

test('a resize may change the CPU and memory of any container, but not the list of containers', () => {
  const asks = (name: string, cpu: string, more = {}) => ({
    name,
    image: 'i',
    resources: { requests: { cpu } },
    ...more,
  });
  const resize = (before: object, after: object) => {
    const [old, resized] = [created(PODS, pod(before)) as Pod, created(PODS, pod(after)) as Pod];
    keepToResources(resized, old);
    return [...validatePod(resized, old, 'resize')].map(fieldErrorMessage).join();
  };
  const init = (cpu: string, more = {}) => ({ initContainers: [asks('init', cpu, more)] });
  const restarts = { resizePolicy: [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }] };
  assert.equal(resize(init('1'), init('2')), '');
  assert.match(resize(init('1', restarts), init('2', restarts)), /RestartContainer cannot be resized/);
  assert.match(resize(init('1'), {}), /initContainers may not be added or removed on resize/);
  const [a, b] = [asks('a', '1'), asks('b', '1')];
  assert.match(
    resize({ containers: [a, b] }, { containers: [b, a] }),
    /^spec.containers\[0].name: Forbidden: containers may not be renamed or reordered on resize,spec.containers\[1]/,
  );
});

test('a pod without pod-level requests, as stored by kubelab 0.2.0, can be updated', () => {
  const containers = [{ ...container, resources: { requests: { cpu: '100m' } } }];
  const stored = created(PODS, pod({ containers, resources: { limits: { cpu: '1' } } })) as Pod;
  delete stored.spec.resources?.requests;
  const update = structuredClone(stored);
  update.metadata.labels = { changed: 'yes' };
  applyDefaults(PODS, update);
  prepareForUpdate(PODS, update, stored);
  assert.deepEqual([...validatePod(update, stored)], []);
});
