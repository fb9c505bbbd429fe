/**
 * Tests the validation rules for autoscalers, ingresses, policies, limits and volumes, using the smallest change that violates each rule.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../testing/problems.ts';

const AUTOSCALERS: Place = ['autoscaling', 'horizontalpodautoscalers', 'v2'];
const INGRESSES: Place = ['networking.k8s.io', 'ingresses'];
const INGRESS_CLASSES: Place = ['networking.k8s.io', 'ingressclasses'];
const POLICIES: Place = ['networking.k8s.io', 'networkpolicies'];
const QUOTAS: Place = ['', 'resourcequotas'];
const RANGES: Place = ['', 'limitranges'];
const VOLUMES: Place = ['', 'persistentvolumes'];
const CLAIMS: Place = ['', 'persistentvolumeclaims'];
const CLASSES: Place = ['storage.k8s.io', 'storageclasses'];

const autoscaler = (more: object) => ({
  spec: {
    maxReplicas: 2,
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
    ...more,
  },
});
const metric = (own: object) => autoscaler({ metrics: [own] });
const byCpu = { type: 'Utilization', averageUtilization: 50 };
const backend = { service: { name: 'web', port: { number: 80 } } };
const route = (path: object) => ({ spec: { rules: [{ http: { paths: [{ backend, ...path }] } }] } });
const peer = (ipBlock: object) => ({ spec: { podSelector: {}, ingress: [{ from: [{ ipBlock }] }] } });
const port = (own: object) => ({ spec: { podSelector: {}, egress: [{ ports: [own] }] } });
const limit = (own: object) => ({ spec: { limits: [{ type: 'Container', ...own }] } });
const volume = (more: object) => ({
  spec: {
    capacity: { storage: '1Gi' },
    accessModes: ['ReadWriteOnce'],
    hostPath: { path: '/data' },
    ...more,
  },
});
const claim = (more: object) => ({
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more },
});
const storage = { provisioner: 'example.com/disk' };

const GOOD: [Place, object][] = [
  [AUTOSCALERS, metric({ type: 'Resource', resource: { name: 'cpu', target: byCpu } })],
  [INGRESSES, route({ path: '/a', pathType: 'Prefix' })],
  [INGRESS_CLASSES, { spec: { controller: 'example.com/web', parameters: { kind: 'Config', name: 'c' } } }],
  [POLICIES, peer({ cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] })],
  [QUOTAS, { spec: { hard: { 'requests.storage': '1Gi' }, scopes: ['VolumeAttributesClass'] } }],
  [RANGES, limit({ min: { cpu: '1' }, max: { cpu: '4' }, maxLimitRequestRatio: { cpu: '2' } })],
  [VOLUMES, volume({})],
  [CLAIMS, claim({ dataSource: { kind: 'PersistentVolumeClaim', name: 'other' } })],
  [CLASSES, { ...storage, parameters: { fs: 'ext4' } }],
];

test('valid objects are accepted', () => {
  for (const [place, fields] of GOOD) assert.equal(problems(place, fields), '', place[1]);
});

const BAD: [Place, object, RegExp][] = [
  [AUTOSCALERS, metric({ type: 'Resource' }), /metrics\[0\]\.resource: Required value/],
  [
    AUTOSCALERS,
    metric({ type: 'Resource', resource: { name: 'cpu', target: { type: 'Value' } } }),
    /target utilization/,
  ],
  [
    AUTOSCALERS,
    autoscaler({ behavior: { scaleUp: { stabilizationWindowSeconds: 3601 } } }),
    /less than or equal to 3600/,
  ],
  [INGRESSES, route({ path: '/a' }), /pathType must be specified/],
  [INGRESSES, route({ path: '/a/..', pathType: 'Exact' }), /cannot end with '\/\.\.'/],
  [INGRESSES, { spec: { defaultBackend: {} } }, /resource or service backend is required/],
  [
    INGRESSES,
    { spec: { defaultBackend: backend, rules: [{ host: 'a.*.com' }] } },
    /a wildcard DNS-1123 subdomain/,
  ],
  [INGRESS_CLASSES, { spec: { controller: 'web' } }, /must be a domain-prefixed path/],
  [INGRESS_CLASSES, { spec: { controller: 'a.b/c', parameters: { name: 'c' } } }, /kind: Required value/],
  [POLICIES, peer({ cidr: '10.0.0.0/8', except: ['11.0.0.0/16'] }), /must be a strict subset of `cidr`/],
  [POLICIES, port({ port: 'web', endPort: 90 }), /may not be specified when `port` is non-numeric/],
  [
    QUOTAS,
    { spec: { hard: { services: '1' }, scopes: ['BestEffort'] } },
    /unsupported scope applied to resource/,
  ],
  [QUOTAS, { spec: { scopes: ['Terminating', 'NotTerminating'] } }, /conflicting scopes/],
  [
    RANGES,
    limit({ min: { cpu: '1' }, max: { cpu: '2' }, maxLimitRequestRatio: { cpu: '3' } }),
    /greater than max\/min = 2\.0/,
  ],
  [
    RANGES,
    limit({ default: { 'example.com/gpu': '2' }, defaultRequest: { 'example.com/gpu': '1' } }),
    /must equal to/,
  ],
  [
    VOLUMES,
    volume({ nfs: { server: 's', path: '/' } }),
    /spec\.nfs: Forbidden: may not specify more than 1 volume type/,
  ],
  [VOLUMES, volume({ hostPath: { path: '/..//' } }), /must not contain '\.\.'/],
  [
    VOLUMES,
    volume({ hostPath: { path: '/' }, persistentVolumeReclaimPolicy: 'Recycle' }),
    /may not be 'recycle'/,
  ],
  [VOLUMES, volume({ hostPath: undefined, local: { path: '/a' } }), /Local volume requires node affinity/],
  [CLAIMS, claim({ accessModes: ['ReadWriteOncePod', 'ReadWriteOnce'] }), /may not use ReadWriteOncePod/],
  [CLAIMS, claim({ dataSourceRef: { kind: 'Disk', name: 'd' } }), /must be 'PersistentVolumeClaim'/],
  [
    ['node.k8s.io', 'runtimeclasses'],
    { handler: 'h', scheduling: { tolerations: [{ key: 'a', value: 'b', operator: 'Exists' }] } },
    /tolerations\[0\]\.operator/,
  ],
  [
    ['', 'endpoints'],
    { subsets: [{ addresses: [{ ip: '10.0.0.1' }], ports: [{ port: 80, appProtocol: 'a b' }] }] },
    /ports\[0\]\.appProtocol/,
  ],
  [CLASSES, { ...storage, parameters: { '': 'x' } }, /field can not be empty/],
  [
    CLASSES,
    { ...storage, allowedTopologies: [{ matchLabelExpressions: [{ key: 'zone', values: ['a', 'a'] }] }] },
    /values\[1\]: Duplicate value: "a"/,
  ],
];

test('each validation error names its field', () => {
  for (const [place, fields, message] of BAD) assert.match(problems(place, fields), message, place[1]);
});

test("a PV's source and a PVC's accessModes are immutable, but an unset volumeName can be set", () => {
  assert.match(
    problems(VOLUMES, volume({ hostPath: { path: '/other' } }), volume({})),
    /is immutable after creation/,
  );
  assert.match(
    problems(CLAIMS, claim({ accessModes: ['ReadOnlyMany'] }), claim({})),
    /spec is immutable after creation/,
  );
  assert.equal(problems(CLAIMS, claim({ volumeName: 'v' }), claim({})), '');
});
