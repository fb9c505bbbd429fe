import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { parseYaml } from '@kubelab/api/yaml';
import * as fc from 'fast-check';
import { changedRanges } from './changed-ranges.ts';
import { fieldChanges } from './field-changes.ts';
import { fieldsAt } from './field-schema.ts';
import { problemsOf } from './line-of-field.ts';
import { readManifest } from './manifest.ts';
import { mergeEdit } from './merge-edit.ts';
import { cursorAt } from './yaml-cursor.ts';
import { syntaxProblems, toYaml } from './yaml-text.ts';

fc.configureGlobal({ seed: 20_270_105 });

const POD = `apiVersion: v1
kind: Pod
metadata:
  name: a
spec:
  containers:
  - name: first
    env:
      - name: A
        value: a
      - name: B
        value: 1
  - name: second
    image: b
`;

suite('errors in YAML', () => {
  test('a syntax error is reported where it begins, once for each document', () => {
    const linesOf = (text: string) => syntaxProblems(text).map(({ line }) => line);
    assert.deepEqual(linesOf(POD), []);
    assert.deepEqual(linesOf('a: 1\nb: "open\nc: 2\nd: "3"\n'), [2]);
    assert.deepEqual(linesOf("a: 'open\nb: 2\n"), [1]);
    assert.deepEqual(linesOf('a: 1\na: 2\n---\nb:\n\tc: 1\n---\nd: *none\n'), [2, 5, 7]);
  });

  test("each form of the server's errors finds its line", () => {
    const cases: readonly (readonly [string, (number | undefined)[]])[] = [
      ['strict decoding error: unknown field "spec.containers[1].image", unknown field "spec"', [14, 5]],
      [
        'object (default/a; /v1, Kind=Pod): .spec.containers[name="second"].image: field not declared in schema',
        [14],
      ],
      [
        'json: cannot unmarshal number into Go struct field EnvVar.spec.containers.env.value of type string',
        [12],
      ],
      ['object (default/a; /v1, Kind=Pod): .spec.containers: duplicate entries for key [name="a"]', [6]],
      ['exceeded quota', [undefined]],
    ];
    for (const [message, lines] of cases)
      assert.deepEqual(
        problemsOf({ message }, POD).map(({ line }) => line),
        lines,
        message,
      );
  });
});

suite('manifests', () => {
  test('text that only resembles a number reaches the API server as text', () => {
    const text = `${POD}    args: [ls, ., e1, -E5, 1e3, .5]\n`;
    const created = toYaml(readManifest(text).objects[0]?.value);
    const edited = mergeEdit({ base: POD, mine: text, theirs: POD })?.text ?? '';

    for (const body of [created, edited])
      assert.match(JSON.stringify(parseYaml(body).value), /"args":\["ls",".","e1","-E5",1000,0.5\]/);
  });

  test('empty documents are skipped, a List is opened, and the fields of the server are left out', () => {
    const list =
      'kind: List\nitems:\n- apiVersion: v1\n  kind: Secret\n  metadata: {name: b, uid: u}\n  n1: 9007199254740993\n';
    const { objects, problems } = readManifest(`# none\n---\n${POD}---\n---\n${list}`);

    assert.deepEqual(problems, []);
    assert.deepEqual(
      objects.map(({ name, line }) => `${name} ${line}`),
      ['a 3', 'b 21'],
    );
    assert.equal(
      toYaml(objects[1]?.value),
      'apiVersion: v1\nkind: Secret\nmetadata:\n  name: b\nn1: 9007199254740993\n',
    );
  });

  test('a document that is no object is an error', () => {
    assert.match(readManifest('# none\n').problems[0]?.text ?? '', /no objects/);
    assert.deepEqual(readManifest(`${POD}---\nkind: Pod\n`).problems, [
      { line: 16, text: 'This object needs a string in apiVersion, metadata.name.' },
    ]);
  });

  test('strings that look like other values stay strings', () => {
    const data = { a: 'yes', b: '010', c: '10:30', d: '2026-01-01', e: '1e3', f: '0o7' };
    const text = toYaml({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data });
    assert.deepEqual(readManifest(text).objects[0]?.value.data, data);
  });
});

suite('the field under the cursor', () => {
  const at = (marked: string) => cursorAt(marked.replace('‸', ''), marked.indexOf('‸'));

  test('the path follows the indentation, also in lists and on empty lines', () => {
    const cases: readonly (readonly [string, string, string])[] = [
      ['value: 1', 'value: 1‸', 'spec.containers.[].env.[]'],
      ['    image: b', '    ima‸', 'spec.containers.[]'],
      ['    image: b', '  - ‸', 'spec.containers.[]'],
      ['    image: b', '  ‸', 'spec'],
      ['    image: b', '‸', ''],
      ['  name: a', '  annotations:\n    a: |\n      kind: B\n      ‸', 'metadata.annotations.a'],
    ];
    for (const [from, to, path] of cases) {
      const cursor = at(`kind: Other\n---\n${POD.replace(from, to)}---\nkind: Other\n`);
      assert.deepEqual([cursor.path.join('.'), cursor.kind], [path, 'Pod'], to);
    }
  });

  test("a map's other keys are known, and a value is told from its key", () => {
    const { siblings, key, isInValue } = at(POD.replace('- name: first', '- na‸me: first'));
    assert.deepEqual([siblings, key, isInValue], [['env'], 'name', false]);
    assert.equal(at(POD.replace('image: b', 'image: ‸b:1')).isInValue, true);
  });

  test('fields are found through references, lists and maps', () => {
    const item = { type: 'object', required: ['on'], properties: { on: { type: 'boolean' } } };
    const list = { type: 'array', items: { allOf: [{ $ref: '#/components/schemas/Item' }] } };
    const thing = {
      'x-kubernetes-group-version-kind': [{ kind: 'Thing' }],
      properties: { list, map: { type: 'object', additionalProperties: list } },
    };
    const document = { components: { schemas: { Item: item, Thing: thing } } };

    assert.deepEqual(
      fieldsAt(document, 'Thing', []).map(({ type }) => type),
      ['[]object', 'object'],
    );
    assert.deepEqual(fieldsAt(document, 'Thing', ['map', 'constructor', '[]']), [
      { name: 'on', type: 'boolean', description: '', isRequired: true, values: [true, false] },
    ]);
    assert.deepEqual(fieldsAt(document, 'Other', []), []);
  });
});

test('a new order of named items is a change, and a new resourceVersion is not', () => {
  const version = (resourceVersion: string, ...names: string[]) => ({
    metadata: { resourceVersion },
    containers: [{ name: 'web', env: names.map((name) => ({ name })) }],
  });
  assert.deepEqual(fieldChanges(version('1', 'A', 'B'), version('2', 'A', 'B')), []);
  assert.deepEqual(fieldChanges(version('1', 'A', 'B'), version('2', 'B', 'A')), [
    { field: 'containers[web].env', before: ['A', 'B'], after: ['B', 'A'] },
  ]);
});

test('the changed ranges turn one text into the other, and leave equal lines alone', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\n'), maxLength: 30 });
  await fc.assert(
    fc.property(text, text, (before, after) => {
      const result = changedRanges(before, after).reduceRight(
        (whole, { from, to, insert }) => whole.slice(0, from) + insert + whole.slice(to),
        before,
      );
      assert.equal(result, after);
    }),
  );
  assert.deepEqual(changedRanges('a\nb\nc\n', 'x\nb\nc\nd\n'), [
    { from: 0, to: 2, insert: 'x\n' },
    { from: 6, to: 6, insert: 'd\n' },
  ]);
});
