/** Tests the validation of writes to `/status`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldErrorMessage } from '../field-errors.ts';
import type { KubeObject } from '../meta.ts';
import { findResource } from '../scheme.ts';
import { validate } from './validate.ts';

type Place = readonly [group: string, plural: string, version?: string];

function problems([group, plural, version = 'v1']: Place, fields: object, before: object = {}): string {
  const resource = findResource(group, version, plural);
  assert.ok(resource, plural);
  const metadata = {
    name: 'x',
    uid: 'u',
    resourceVersion: '1',
    creationTimestamp: 't',
    ...(resource.namespaced && { namespace: 'ns' }),
  };
  const make = (own: object) => structuredClone({ metadata, spec: {}, ...own }) as unknown as KubeObject;
  return validate(resource, make(fields), make({ ...fields, status: {}, ...before }), 'status')
    .map(fieldErrorMessage)
    .join('\n');
}

const DEPLOYMENTS: Place = ['apps', 'deployments'];
const REPLICA_SETS: Place = ['apps', 'replicasets'];
const STATEFUL_SETS: Place = ['apps', 'statefulsets'];
const DAEMON_SETS: Place = ['apps', 'daemonsets'];
const JOBS: Place = ['batch', 'jobs'];
const SERVICES: Place = ['', 'services'];
const INGRESSES: Place = ['networking.k8s.io', 'ingresses'];
const NAMESPACES: Place = ['', 'namespaces'];
const CLAIMS: Place = ['', 'persistentvolumeclaims'];
const QUOTAS: Place = ['', 'resourcequotas'];
const BUDGETS: Place = ['policy', 'poddisruptionbudgets'];
const AUTOSCALERS: Place = ['autoscaling', 'horizontalpodautoscalers', 'v2'];

const GOOD: [Place, object][] = [
  [DEPLOYMENTS, { status: { replicas: 3, updatedReplicas: 3, readyReplicas: 2, availableReplicas: 1 } }],
  [REPLICA_SETS, { status: { replicas: 3, fullyLabeledReplicas: 3, readyReplicas: 3 } }],
  [STATEFUL_SETS, { status: { replicas: 2, readyReplicas: 2, availableReplicas: 1 } }],
  [NAMESPACES, { status: { phase: 'Active' } }],
  [
    SERVICES,
    {
      spec: { type: 'LoadBalancer' },
      status: { loadBalancer: { ingress: [{ ip: '10.0.0.1', ipMode: 'VIP' }] } },
    },
  ],
  [INGRESSES, { status: { loadBalancer: { ingress: [{ hostname: 'example.com' }] } } }],
  [QUOTAS, { status: { hard: { pods: '3' }, used: { pods: '1' } } }],
];

test('a valid status of every kind is accepted', () => {
  for (const [place, fields] of GOOD) assert.equal(problems(place, fields), '', place[1]);
});

const BAD: [Place, object, RegExp][] = [
  [DEPLOYMENTS, { status: { replicas: -1 } }, /status\.replicas: Invalid value: -1/],
  [
    DEPLOYMENTS,
    { status: { replicas: 1, readyReplicas: 2 } },
    /readyReplicas: .*greater than status\.replicas/,
  ],
  [REPLICA_SETS, { status: { replicas: 1, fullyLabeledReplicas: 2 } }, /fullyLabeledReplicas/],
  [STATEFUL_SETS, { status: { replicas: 1, currentReplicas: 2 } }, /status\.currentReplicas/],
  [DAEMON_SETS, { status: { numberReady: -1 } }, /status\.numberReady: Invalid value: -1/],
  [JOBS, { status: { succeeded: -1 } }, /status\.succeeded: Invalid value: -1/],
  [NAMESPACES, { status: { phase: 'Terminating' } }, /may only be 'Active' if `deletionTimestamp` is empty/],
  [CLAIMS, { spec: {}, status: { phase: 'Bound' } }, /Spec\.accessModes: Required value/],
  [
    SERVICES,
    { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip: '10.0.0.x' }] } } },
    /ip: Invalid value/,
  ],
  [
    INGRESSES,
    { status: { loadBalancer: { ingress: [{ hostname: '10.0.0.1' }] } } },
    /must be a DNS name, not an IP/,
  ],
  [QUOTAS, { status: { used: { apples: '1' } } }, /must be a standard resource/],
  [BUDGETS, { status: { currentHealthy: -1 } }, /status\.currentHealthy/],
  [AUTOSCALERS, { status: { currentReplicas: -1 } }, /status\.currentReplicas/],
];

test('an invalid status is rejected with its field path', () => {
  for (const [place, fields, message] of BAD) assert.match(problems(place, fields), message, place[1]);
});
