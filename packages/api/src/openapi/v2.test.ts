import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { describe, test } from 'node:test';
import type * as Protobuf from 'protobufjs';
import { encodeDocumentV2, openapiV2, openapiV3, writeOpenapiV2, writeOpenapiV3 } from './index.ts';
import { schemaInV2 } from './v2.ts';

const protobuf = createRequire(import.meta.url)('protobufjs') as typeof Protobuf;

interface Schema {
  $ref?: string;
  type?: string;
  properties?: Record<string, Schema>;
}
const document = openapiV2() as { swagger: string; definitions: Record<string, Schema> };

describe('the OpenAPI v2 document', () => {
  test('the OpenAPI v2 document has no dangling $ref and no v3-only keywords', () => {
    const text = JSON.stringify(document);
    for (const [, target = ''] of text.matchAll(/"\$ref":"#\/definitions\/([^"]+)"/g)) {
      assert.ok(target in document.definitions, target);
    }
    assert.doesNotMatch(text, /"(oneOf|allOf)":\[|#\/components/);
  });

  test('puts descriptions directly next to $ref, and declares Quantity as a string', () => {
    const spec = document.definitions['io.k8s.api.core.v1.Pod']?.properties?.['spec'];
    assert.equal(spec?.$ref, '#/definitions/io.k8s.api.core.v1.PodSpec');
    assert.ok('description' in spec);
    const { type } = document.definitions['io.k8s.apimachinery.pkg.api.resource.Quantity'] ?? {};
    assert.equal(type, 'string');
  });

  test('lists the dryRun parameter where kubectl 1.20 looks for it', () => {
    const { root } = protobuf.parse(`syntax = "proto3";
      message Any { string yaml = 2; }
      message NamedAny { string name = 1; Any value = 2; }
      message Query { string in = 2; string name = 4; string type = 6; }
      message NonBody { Query query = 3; }
      message Parameter { NonBody other = 2; }
      message Item { Parameter parameter = 1; }
      message Operation { repeated Item parameters = 8; repeated NamedAny vendor_extension = 13; }
      message PathItem { Operation patch = 8; }
      message NamedPathItem { string name = 1; PathItem value = 2; }
      message Paths { repeated NamedPathItem path = 2; }
      message Document { Paths paths = 8; }`);
    interface Operation {
      readonly parameters: { parameter: { other?: { query?: { name: string } } } }[];
      readonly vendorExtension: { name: string; value: { yaml: string } }[];
    }
    const type = root.lookupType('Document');
    const { paths } = type.toObject(type.decode(encodeDocumentV2(document))) as {
      paths: { path: { name: string; value: { patch?: Operation } }[] };
    };
    const path = '/apis/apps/v1/namespaces/{namespace}/deployments/{name}';
    const patch = paths.path.find(({ name }) => name === path)?.value.patch;
    assert.ok(patch?.parameters.some(({ parameter }) => parameter.other?.query?.name === 'dryRun'));
    const kind = patch?.vendorExtension.find(({ name }) => name === 'x-kubernetes-group-version-kind');
    assert.equal(kind?.value.yaml, 'group: apps\nversion: v1\nkind: Deployment\n');
  });

  test("can be decoded from protobuf with gnostic's field names", () => {
    const { root } = protobuf.parse(`syntax = "proto3";
      message Any { string yaml = 2; }
      message NamedAny { string name = 1; Any value = 2; }
      message NamedSchema { string name = 1; Schema value = 2; }
      message Schemas { repeated NamedSchema additional_properties = 1; }
      message TypeItem { repeated string value = 1; }
      message ItemsItem { repeated Schema schema = 1; }
      message Schema { string ref = 1; repeated string required = 19; TypeItem type = 22; ItemsItem items = 23;
        Schemas properties = 25; repeated NamedAny vendor_extension = 31; }
      message Reference { string ref = 1; }
      message ParametersItem { Reference json_reference = 2; }
      message Operation { string operation_id = 5; repeated ParametersItem parameters = 8; }
      message PathItem { Operation get = 2; }
      message NamedPathItem { string name = 1; PathItem value = 2; }
      message Paths { repeated NamedPathItem path = 2; }
      message NamedParameter { string name = 1; }
      message Parameters { repeated NamedParameter additional_properties = 1; }
      message Document { string swagger = 1; Paths paths = 8; Schemas definitions = 9; Parameters parameters = 10; }`);
    interface Read {
      readonly value: Readonly<Record<string, string[]>> & {
        readonly properties?: Named;
        readonly vendorExtension: readonly { name: string; value: { yaml: string } }[];
      };
    }
    interface Get {
      readonly operationId: string;
      readonly parameters: readonly { readonly jsonReference: { readonly ref: string } }[];
    }
    interface Named {
      readonly additionalProperties: readonly (Read & { readonly name: string })[];
    }
    const type = root.lookupType('Document');
    const read = type.toObject(type.decode(encodeDocumentV2(document))) as {
      swagger: string;
      definitions: Named;
      paths: { path: { name: string; value: { get: Get } }[] };
      parameters: { additionalProperties: { name: string }[] };
    };
    assert.equal(read.swagger, '2.0');
    const list = read.paths.path.find(({ name }) => name === '/api/v1/namespaces/{namespace}/pods');
    const { operationId, parameters } = list?.value.get ?? { operationId: '', parameters: [] };
    assert.equal(operationId, 'listCoreV1NamespacedPod');
    const shared = read.parameters.additionalProperties.map(({ name }) => `#/parameters/${name}`);
    assert.ok(parameters.length > 5);
    for (const { jsonReference } of parameters) assert.ok(shared.includes(jsonReference.ref));
    const definitions = read.definitions.additionalProperties;
    assert.deepEqual(
      definitions.map(({ name }) => name),
      Object.keys(document.definitions),
    );
    const podSpec = definitions.find(({ name }) => name === 'io.k8s.api.core.v1.PodSpec')?.value;
    assert.deepEqual(podSpec?.['required'], ['containers']);
    assert.deepEqual(
      podSpec?.properties?.additionalProperties.map(({ name }) => name),
      Object.keys(document.definitions['io.k8s.api.core.v1.PodSpec']?.properties ?? {}),
    );
    const pod = definitions.find(({ name }) => name === 'io.k8s.api.core.v1.Pod')?.value;
    assert.deepEqual(pod?.vendorExtension, [
      {
        name: 'x-kubernetes-group-version-kind',
        value: { yaml: '- group: ""\n  version: v1\n  kind: Pod\n' },
      },
    ]);
  });
});

test('converting a schema to v2 removes only what kubectl cannot read', () => {
  const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true, properties: { a: {} } };
  const schema = {
    type: 'object',
    required: ['name', 'note'],
    properties: {
      default: { type: 'string', default: 'x' },
      name: { type: 'string', not: { enum: ['y'] } },
      note: { type: 'string', nullable: true },
      open,
    },
  };
  assert.deepEqual(schemaInV2('example.Kind', schema), {
    type: 'object',
    required: ['name'],
    properties: {
      default: { type: 'string' },
      name: { type: 'string' },
      note: {},
      open: { 'x-kubernetes-preserve-unknown-fields': true },
    },
  });
});

/** Runs all steps and returns the result. */
function result(steps: Generator<void, Buffer[]> | undefined): Buffer {
  for (;;) {
    const { done, value } = steps?.next() ?? { done: true, value: [] };
    if (done === true) return Buffer.concat(value ?? []);
  }
}

test('the incremental OpenAPI writer gives the same bytes as one-shot encoding, with a cold or a warm cache', () => {
  for (const _ of ['new pieces', 'kept pieces']) {
    assert.ok(result(writeOpenapiV2('json')).equals(Buffer.from(JSON.stringify(document))));
    assert.ok(result(writeOpenapiV2('protobuf')).equals(encodeDocumentV2(document)));
    const apps = JSON.stringify(openapiV3('apis/apps/v1'));
    assert.ok(result(writeOpenapiV3('apis/apps/v1')).equals(Buffer.from(apps)));
  }
});
