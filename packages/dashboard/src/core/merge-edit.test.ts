import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { parse } from 'yaml';
import { mergeEdit } from './merge-edit.ts';

const BASE = `metadata:
  name: web
  resourceVersion: "10"
spec:
  replicas: 6
  template:
    spec:
      containers:
      - name: web
        image: web:1
status:
  readyReplicas: 2
  conditions:
  - type: Available
    status: "False"
`;
const edited = (from: string, to: string, text = BASE) => {
  assert.ok(text.includes(from), from);
  return text.replace(from, to);
};

suite('merging an edit with concurrent writes', () => {
  test("mergeEdit keeps both the user's edit and a controller's concurrent status change", () => {
    const theirs = edited(
      '"False"',
      '"True"',
      edited('readyReplicas: 2', 'readyReplicas: 6', edited('"10"', '"14"')),
    );
    const mine = edited('replicas: 6', 'replicas: 5 # for the night');
    const merged = mergeEdit({ base: BASE, mine, theirs });
    assert.deepEqual(merged?.conflicts, []);
    assert.match(merged.text, /replicas: 5 # for the night/);
    const { metadata, spec, status } = parse(merged.text) as Record<string, Record<string, unknown>>;
    assert.equal(metadata?.resourceVersion, '14');
    assert.equal(spec?.replicas, 5);
    assert.deepEqual(status, { readyReplicas: 6, conditions: [{ type: 'Available', status: 'True' }] });
  });

  test('a field that both sides changed is a conflict, reported with both values', () => {
    const edit = {
      base: BASE,
      mine: edited('replicas: 6', 'replicas: 5'),
      theirs: edited('replicas: 6', 'replicas: 9'),
    };
    const merged = mergeEdit(edit);
    assert.deepEqual(merged?.conflicts, [{ field: 'spec.replicas', mine: 5, theirs: 9 }]);
    assert.match(merged.text, /replicas: 5/);
    assert.match(mergeEdit({ ...edit, prefer: 'theirs' })?.text ?? '', /replicas: 9/);
  });

  test('mergeEdit reports no conflict if the user and the server changed a field to the same value', () => {
    const same = edited('web:1', 'web:2');
    assert.deepEqual(mergeEdit({ base: BASE, mine: same, theirs: same })?.conflicts, []);
  });

  test('the fields that the server sets never conflict, and neither does a status subresource', () => {
    const version = (number: number) =>
      edited('"10"', `"${number}"`, edited('Replicas: 2', `Replicas: ${number}`));
    const edit = { base: version(11), mine: edited('web:1', 'web:2'), theirs: version(12) };

    const merged = mergeEdit(edit);
    assert.deepEqual(merged?.conflicts, []);
    assert.deepEqual(parse(merged.text), parse(edited('web:1', 'web:2', edit.theirs)));
    assert.deepEqual(mergeEdit({ ...edit, ownsStatus: true })?.conflicts, [
      { field: 'status.readyReplicas', mine: 2, theirs: 12 },
    ]);
  });

  test('a text without a resourceVersion gets the current one, and large integers keep their digits', () => {
    const mine = edited('  resourceVersion: "10"\n', '', edited('replicas: 6', 'replicas: 9007199254740993'));
    const { text = '' } = mergeEdit({ base: BASE, mine, theirs: BASE }) ?? {};
    assert.match(text, /resourceVersion: "10"/);
    assert.match(text, /replicas: 9007199254740993/);
  });

  test('list items are matched by name', () => {
    const added = '      - name: log\n        image: log:1\n';
    const theirs = edited('status:', `${added}status:`, edited('web:1', 'web:2'));
    const mine = edited(
      '      - name: web\n',
      '      - name: first\n        image: first:1\n      - name: web\n        tty: true\n',
    );
    const merged = mergeEdit({ base: BASE, mine, theirs });
    assert.deepEqual(merged?.conflicts, []);
    const { spec } = parse(merged.text) as { spec: { template: { spec: { containers: unknown[] } } } };
    assert.deepEqual(spec.template.spec.containers, [
      { name: 'first', image: 'first:1' },
      { name: 'web', tty: true, image: 'web:2' },
      { name: 'log', image: 'log:1' },
    ]);
  });

  test('an item that one side removed is deleted, unless the other side changed it', () => {
    const without = edited(
      '      - name: web\n        image: web:1\n',
      '      - name: api\n        image: api:1\n',
    );
    const merged = mergeEdit({ base: BASE, mine: edited('replicas: 6', 'replicas: 5'), theirs: without });
    const { spec } = parse(merged?.text ?? '') as { spec: { template: { spec: { containers: unknown[] } } } };
    assert.deepEqual(spec.template.spec.containers, [{ name: 'api', image: 'api:1' }]);
    const fields = mergeEdit({ base: BASE, mine: edited('web:1', 'web:2'), theirs: without })?.conflicts;
    assert.deepEqual(
      fields?.map(({ field }) => field),
      ['spec.template.spec.containers[web]'],
    );
  });

  test('mergeEdit handles label keys that contain dots, and fields that were null in the original', () => {
    const base = 'metadata:\n  labels:\n  name: a\n';
    const theirs = 'metadata:\n  labels:\n    app.kubernetes.io/name: a\n  name: a\n';
    const merged = mergeEdit({ base, mine: `${base}data: {}\n`, theirs });
    assert.deepEqual(parse(merged?.text ?? ''), {
      metadata: { labels: { 'app.kubernetes.io/name': 'a' }, name: 'a' },
      data: {},
    });
  });

  test('mergeEdit returns undefined unless the text is one valid map', () => {
    for (const mine of ['a: [', '', 'text', `${BASE}---\n${BASE}`])
      assert.equal(mergeEdit({ base: BASE, mine, theirs: BASE }), undefined, mine);
  });
});
