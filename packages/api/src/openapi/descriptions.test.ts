import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import table from '../generated/schema.json' with { type: 'json' };
import { goPackageOf, objectDescriptions, readDescriptions } from './descriptions.ts';
import { clientSource, commentsIn, upstreamTexts } from './upstream-texts.ts';

const descriptions = readDescriptions();
const fields = Object.values(table).flatMap((definition) =>
  Object.keys(definition.fields).map((field) => ({ id: definition.id, field })),
);
const isStable = ({ id }: { id: string }) => !/\d(alpha|beta)\d/.test(id);
const stable = fields.filter(isStable);

for (const [name, all, percent] of [
  ['stable', stable, 99],
  ['alpha and beta', fields.filter((field) => !isStable(field)), 90],
] as const) {
  test(`at least ${percent}% of the fields of ${name} kinds have a description`, () => {
    // Upstream leaves the keywords of JSON Schema undescribed.
    const counted = all.filter(({ id }) => !/\.(JSONSchemaProps|ExternalDocumentation)$/.test(id));
    const missing = counted.filter(({ id, field }) => !descriptions.ofField(id, field));
    assert.ok(100 * (1 - missing.length / counted.length) >= percent, JSON.stringify(missing));
  });
}

test("@kubernetes/client-node describes kubelab's version of Kubernetes", () => {
  const version = /OpenAPI spec version: \D*(1\.\d+)/.exec(clientSource('io.k8s.api.core.v1.Pod'))?.[1];
  assert.equal(version, `1.${KUBERNETES_MINOR}`);
});

// This package does not state its version of Kubernetes, but every release changes fields and texts.
test("kubernetes-models describes kubelab's version of Kubernetes", () => {
  const known = new Set(stable.map(({ id, field }) => `${id}.${field}`));
  const described = [...new Set(stable.map(({ id }) => goPackageOf(id)))].flatMap((goPackage) =>
    Object.keys(upstreamTexts(goPackage)).flatMap((key) => (key.includes('.') ? `${goPackage}.${key}` : [])),
  );
  assert.deepEqual(
    described.filter((field) => !known.has(field)),
    [],
  );

  const letters = (text = '') => text.replace(/Possible enum values:.*/s, '').replaceAll(/[^a-z\d]/gi, '');
  const compared = stable.flatMap(({ id, field }) => {
    const text = commentsIn('', clientSource(id))[`.${field}`];
    // For fields of these types, the client describes the type.
    return text === undefined || /^(IntOrString|MicroTime|JSON\w*) /.test(text) ? [] : { id, field, text };
  });
  assert.ok(compared.length > 1000);
  for (const { id, field, text } of compared)
    assert.equal(letters(descriptions.ofField(id, field)), letters(text), `${id}.${field}`);
});

test('every kind has a description, and custom kinds get those of the common fields', () => {
  const kinds = fields.filter(({ field }) => field === 'metadata');
  assert.deepEqual(
    kinds.filter(({ id }) => !descriptions.ofDefinition(id)),
    [],
  );
  assert.equal(new Set(Object.values(objectDescriptions()).filter(Boolean)).size, 4);
});

test('the comments of kubernetes-models keep their line breaks, without escapes, tags or nested fields', () => {
  const source = String.raw`/**
 * A thing.
 */
export interface IThing {
    /**
     * First.
     *
     * \* '\*\/b' matches \"\d\".
     * @deprecated
     */
    "a-b"?: {
        /**
         * Nested.
         */
        "c": string;
    };
}`;
  assert.deepEqual(commentsIn('Thing', source), {
    Thing: 'A thing.',
    'Thing.a-b': `First.\n\n* '*/b' matches \\"\\d\\".`,
  });
});

test("the client's comments are read without its banner, escapes and prefix for reserved words", () => {
  const source = String.raw`/**
 * Made by OpenAPI Generator.
 */
export declare class V1Thing {
    /**
    * It\'s \"\\d\" or *_/_*.
    */
    '_default'?: string;
}`;
  assert.deepEqual(commentsIn('Thing', source), { 'Thing.default': `It's "\\d" or */*.` });
});
