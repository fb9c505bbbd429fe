import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resources } from '../scheme.ts';
import { readDescriptions } from './descriptions.ts';
import { openapiV3, openapiV3Index } from './index.ts';
import { schemasFor } from './schemas.ts';

interface Operation {
  operationId: string;
  responses: object;
  'x-kubernetes-action': string;
  parameters: { name: string; in: string }[];
  'x-kubernetes-group-version-kind': { group: string; version: string; kind: string };
}
interface Document {
  paths: Record<string, Record<string, Operation>>;
  components: { schemas: Record<string, { properties?: Record<string, object> } & Record<string, unknown>> };
}

const index = openapiV3Index();
const documents = Object.keys(index.paths).map(
  (path) => [path, openapiV3(path) as unknown as Document] as const,
);

describe('the OpenAPI v3 index', () => {
  test('the OpenAPI v3 index lists every served group version once, with a stable hash', () => {
    const want = new Set(resources.map((r) => (r.group === '' ? 'api/v1' : `apis/${r.apiVersion}`)));
    assert.deepEqual(new Set(Object.keys(index.paths)), want);
    for (const [path, { serverRelativeURL }] of Object.entries(index.paths)) {
      assert.match(serverRelativeURL, new RegExp(`^/openapi/v3/${path}\\?hash=[0-9A-F]{128}$`));
    }
    assert.deepEqual(openapiV3Index(), index);
    assert.equal(new Set(Object.values(index.paths).map((p) => p.serverRelativeURL)).size, want.size);
  });

  test('there is no OpenAPI v3 document for a group version that is not served', () => {
    assert.equal(openapiV3('apis/apps/v1beta1'), undefined);
  });
});

describe('an OpenAPI v3 document', () => {
  for (const [path, document] of documents) {
    test(`${path} defines everything that it references`, () => {
      for (const [, target = ''] of JSON.stringify(document).matchAll(
        /"\$ref":"#\/components\/schemas\/([^"]+)"/g,
      )) {
        assert.ok(target in document.components.schemas, target);
      }
    });

    test(`${path} advertises server-side field validation for every kind that can be patched`, () => {
      const operations = Object.values(document.paths).flatMap((item) => item['patch'] ?? []);
      const patched = operations.filter((operation) => operation['x-kubernetes-action'] === 'patch');
      for (const operation of patched) {
        assert.ok(operation.parameters.some((p) => p.name === 'fieldValidation' && p.in === 'query'));
      }
      const kinds = new Set(patched.map((operation) => operation['x-kubernetes-group-version-kind'].kind));
      const served = resources.filter((r) => (r.group === '' ? 'api/v1' : `apis/${r.apiVersion}`) === path);
      for (const r of served) if (r.verbs.includes('patch')) assert.ok(kinds.has(r.kind), r.kind);
    });
  }

  const operations: [place: string, id: string, codes: string][] = [
    ['/api/v1/namespaces/{namespace}/pods get', 'listCoreV1NamespacedPod', '200,401'],
    ['/api/v1/pods get', 'listCoreV1PodForAllNamespaces', '200,401'],
    ['/api/v1/namespaces/{namespace}/pods post', 'createCoreV1NamespacedPod', '200,201,202,401'],
    ['/api/v1/nodes delete', 'deleteCoreV1CollectionNode', '200,401'],
    ['/api/v1/nodes/{name} patch', 'patchCoreV1Node', '200,201,401'],
    ['/api/v1/namespaces/{namespace}/pods/{name}/exec get', 'connectCoreV1GetNamespacedPodExec', '200,401'],
    [
      '/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas/{name}/status put',
      'replaceFlowcontrolApiserverV1FlowSchemaStatus',
      '200,201,401',
    ],
  ];
  for (const [place, id, codes] of operations) {
    test(`the OpenAPI v3 operation ${id} exists and has the expected response codes`, () => {
      const [path = '', method = ''] = place.split(' ');
      const operation = documents.flatMap(([, { paths }]) => paths[path]?.[method] ?? [])[0];
      assert.deepEqual([operation?.operationId, Object.keys(operation?.responses ?? {}).join()], [id, codes]);
    });
  }

  test('an OpenAPI v3 document contains the descriptions that kubectl explain shows', () => {
    const [, core] = documents.find(([path]) => path === 'api/v1') ?? [];
    const pod = core?.components.schemas['io.k8s.api.core.v1.Pod'];
    assert.deepEqual(pod?.['x-kubernetes-group-version-kind'], [{ group: '', version: 'v1', kind: 'Pod' }]);
    assert.match(
      JSON.stringify(pod?.properties?.['spec']),
      /"description":".+","allOf":\[\{"\$ref":"[^"]+PodSpec"\}\]/,
    );
    const containers = core?.components.schemas['io.k8s.api.core.v1.PodSpec']?.properties?.['containers'];
    assert.match(JSON.stringify(containers), /"x-kubernetes-patch-merge-key":"name"/);
  });
});

test('OpenAPI schemas list enum values, and their descriptions explain them', () => {
  const schemas = schemasFor(['Service', 'PersistentVolume'], readDescriptions());
  const fieldOf = (definition: string, name: string) =>
    (schemas[`io.k8s.api.${definition}`] as { properties: Record<string, Record<string, unknown>> })
      .properties[name];
  assert.deepEqual(fieldOf('core.v1.ServiceSpec', 'type')?.['enum'], [
    'ClusterIP',
    'ExternalName',
    'LoadBalancer',
    'NodePort',
  ]);
  assert.deepEqual(fieldOf('core.v1.PersistentVolumeSpec', 'accessModes')?.['items'], {
    type: 'string',
    enum: ['ReadOnlyMany', 'ReadWriteMany', 'ReadWriteOnce', 'ReadWriteOncePod'],
  });
  assert.match(String(fieldOf('core.v1.ServiceSpec', 'type')?.['description']), /\n - `"NodePort"` \w+/);
});

test('no document has an empty list or map, which Go clients would drop when re-encoding it', () => {
  const empty: string[] = [];
  const note = (key: string, value: unknown) => {
    if (typeof value === 'object' && value !== null && Object.keys(value).length === 0) empty.push(key);
    return value;
  };
  for (const path of Object.keys(openapiV3Index().paths)) JSON.stringify(openapiV3(path), note);
  assert.deepEqual([...new Set(empty)], []);
});

test('every OpenAPI v3 document describes APIResourceList', () => {
  for (const [path, { components }] of documents)
    assert.ok('io.k8s.apimachinery.pkg.apis.meta.v1.APIResourceList' in components.schemas, path);
});
