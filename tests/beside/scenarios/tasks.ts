import type { Scenarios } from '../stage.ts';
import { claim, definition, named, pod, quota, workload } from './objects.ts';

/** Smaller tasks from Kubernetes' documentation. */
export const tasks: Scenarios = {
  async 'proportional-scaling'(s) {
    const strategy = { rollingUpdate: { maxSurge: 2, maxUnavailable: 1 } };
    await s.create('deployments', workload('web', { replicas: 3, strategy }));
    await s.until('deployments/web', 'status.availableReplicas', 3);
    await s.patch('deployments/web', { spec: { template: { spec: { nodeSelector: { disk: 'none' } } } } });
    // Wait for `unavailableReplicas` first, because `updatedReplicas` was already 3 before the patch.
    await s.until('deployments/web', 'status.unavailableReplicas', 3);
    await s.until('deployments/web', 'status.updatedReplicas', 3);
    await s.patch('deployments/web', { spec: { replicas: 6 } });
    await s.until('deployments/web', 'status.replicas', 8);
    await s.see('deployments', 'replicasets');
  },

  async 'cost-of-deletion'(s) {
    for (const [name, cost] of Object.entries({ dear: '5', cheap: '-5', wrong: 'high' })) {
      const annotations = { 'controller.kubernetes.io/pod-deletion-cost': cost };
      await s.create('pods', { ...pod(name), metadata: { name, labels: { app: 'web' }, annotations } });
    }
    await s.until('pods?fieldSelector=status.phase=Running', 'count', 2);
    await s.create('replicasets', workload('web'));
    await s.until('pods', 'count', 1);
    await s.see('pods');
  },

  async 'token-in-a-secret'(s) {
    await s.create('serviceaccounts', {
      ...named('robot'),
      imagePullSecrets: [{ name: 'login' }],
      automountServiceAccountToken: false,
    });
    await s.create('secrets', {
      metadata: { name: 'token', annotations: { 'kubernetes.io/service-account.name': 'robot' } },
      type: 'kubernetes.io/service-account-token',
    });
    await s.until('secrets/token', 'data.token', '<present>');
    await s.kubectl('get secrets');
    await s.create('pods?dryRun=All', pod('user', { serviceAccountName: 'robot' }));
    await s.create('tokenreviews', { spec: { token: 'wrong' } });
    await s.delete('serviceaccounts/robot');
    await s.until('secrets', 'count', 0);
  },

  async 'quota-with-scopes'(s) {
    const scopeSelector = {
      matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: ['rationed'] }],
    };
    await s.create('priorityclasses', { ...named('rationed'), value: 0 });
    await s.create('resourcequotas', {
      ...named('class'),
      spec: { hard: { pods: '1', 'limits.cpu': '1' }, scopeSelector },
    });
    await s.create(
      'resourcequotas',
      quota({ 'requests.storage': '3Gi', 'slow.storageclass.storage.k8s.io/persistentvolumeclaims': '1' }),
    );
    await s.until('resourcequotas/class', 'status.used.pods', 0);
    await s.until('resourcequotas/quota', 'status.used.requests.storage', 0);
    const rationed = { priorityClassName: 'rationed' };
    await s.create('pods', pod('free'));
    await s.create('pods', pod('unlimited', rationed));
    for (const name of ['first', 'second']) {
      await s.create('pods', pod(name, rationed, { resources: { limits: { cpu: '100m' } } }));
      await s.create('persistentvolumeclaims', claim(name, { storageClassName: 'slow' }));
    }
    await s.until('events?fieldSelector=reason=ProvisioningFailed', 'items.0.type', 'Warning');
    await s.see('resourcequotas');
    await s.kubectl('get resourcequotas');
  },

  async 'schema-that-tightens'(s) {
    const versions = (spec: object) => [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', ...spec } } } },
      },
    ];
    const properties = {
      low: { type: 'integer' },
      high: { type: 'integer', default: 5 },
      note: { type: 'string', nullable: true },
      port: { 'x-kubernetes-int-or-string': true },
      tags: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
      free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
    };
    const rule = { rule: 'self.low <= self.high', fieldPath: '.low', reason: 'FieldValueForbidden' };
    const costly = { rule: 'self.tags.all(a, self.tags.all(b, a.contains(b)))' };
    const target = 'customresourcedefinitions/ranges.example.com';
    const range = (name: string, spec: object) => ({
      apiVersion: 'example.com/v1',
      kind: 'Range',
      ...named(name),
      spec,
    });
    const change = (spec: object) => s.patch(target, { spec: { versions: versions(spec) } }, 'merge');
    await s.create(
      'customresourcedefinitions',
      definition('Range', 'example.com', {
        versions: versions({ properties, 'x-kubernetes-validations': [rule] }),
      }),
    );
    await s.until('ranges', 'code', 200);
    await s.create(
      'ranges',
      range('old', { low: 1, high: null, note: null, port: 'web', free: { a: { b: null } } }),
    );
    await s.create('ranges', range('crossed', { low: 9 }));
    await s.create('ranges', range('wrong', { low: 1.5, port: true, tags: ['a', 'a'] }));
    await change({ properties, 'x-kubernetes-validations': [costly, { rule: 'self.absent' }] });
    await change({ properties: { untyped: {} } });
    await change({ properties: { wrong: { type: 'integer', default: 'a' } } });
    await change({
      properties: {
        ...properties,
        low: { type: 'integer', minimum: 2 },
        added: { type: 'string', default: 'a' },
      },
    });
    await s.untilDryRun('ranges', range('new', { low: 1 }), 422);
    await s.get('ranges/old');
    await s.patch('ranges/old', { spec: { high: 6 } }, 'merge');
    await s.patch('ranges/old', { spec: { low: 0 } }, 'merge');
  },

  async 'ways-to-read'(s) {
    for (const name of ['a', 'b', 'c'])
      await s.create('podtemplates', { ...named(name), template: { spec: pod(name).spec } });
    const queries = [
      'limit=2',
      'continue=wrong',
      'resourceVersionMatch=Exact',
      'fieldSelector=metadata.name!=a',
      'fieldSelector=a=b',
      'sendInitialEvents=true',
      'limit=a',
    ];
    for (const query of queries) await s.get(`podtemplates?${query}`);
    const as = (kind: string) => ({ accept: `application/json;as=${kind};g=meta.k8s.io;v=v1` });
    await s.get('podtemplates/a', as('PartialObjectMetadata'));
    await s.get('podtemplates', as('PartialObjectMetadataList'));
    await s.get('podtemplates/a', as('PartialObjectMetadataList'));
    await s.get('podtemplates/a', { accept: 'text/html' });
    await s.replace('podtemplates/a', named('b'));
    await s.delete('podtemplates?fieldSelector=metadata.name=a');
    await s.kubectl('get podtemplates');
  },
};
