import assert from 'node:assert/strict';
import { test } from 'node:test';
import table from '../generated/schema.json' with { type: 'json' };
import { objectDescriptions, readDescriptions } from './descriptions.ts';
import { OWN_TEXTS } from './own-texts.ts';
import { clientSource, commentsIn } from './upstream-texts.ts';

const descriptions = readDescriptions();
const fields = Object.values(table).flatMap((definition) =>
  Object.keys(definition.fields).map((field) => ({ id: definition.id, field })),
);
const isStable = ({ id }: { id: string }) => !/\d(alpha|beta)\d/.test(id);
const stable = fields.filter(isStable);

test('every field has a description', () => {
  // Upstream leaves the keywords of JSON Schema undescribed.
  const counted = fields.filter(({ id }) => !/\.(JSONSchemaProps|ExternalDocumentation)$/.test(id));
  assert.deepEqual(
    counted.filter(({ id, field }) => !descriptions.ofField(id, field)),
    [],
  );
});

test('each of our own texts is for an existing field that the npm packages do not describe', () => {
  const upstream = readDescriptions({});
  const isNeeded = (group: string, type: string, field: string): boolean =>
    Object.values(table).some(
      ({ id, fields: known }) =>
        new RegExp(`\\.${group}\\.\\w+\\.${type}$`).test(id) &&
        (field === '' ? !upstream.ofDefinition(id) : field in known && !upstream.ofField(id, field)),
    );
  const needless = Object.entries(OWN_TEXTS).flatMap(([group, types]) =>
    Object.entries(types).flatMap(([type, texts]) =>
      Object.keys(texts).flatMap((field) =>
        isNeeded(group, type, field) ? [] : `${group}.${type}.${field}`,
      ),
    ),
  );
  // The client's files are named without their group, so its texts here are those of `meta.Condition`.
  assert.deepEqual(needless, ['authorization.Condition.', 'authorization.Condition.type']);
});

test('the two npm packages describe the same release', () => {
  const letters = (text = '') => text.replace(/Possible enum values:.*/s, '').replaceAll(/[^a-z\d]/gi, '');
  const compared = stable.flatMap(({ id, field }) => {
    if (id.endsWith('.authorization.v1.Condition')) return [];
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
