import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { suite, test } from 'node:test';
import { IMAGE_PULLS_ANNOTATION } from '@kubelab/api/image-pulls';
import * as fc from 'fast-check';
import { DATA_START, packRecording, unpackRecording } from './file.ts';
import { parseApiPath } from '../api-path.ts';
import { answerFrom } from './answer.ts';
import { deltaOf, withDelta } from './delta.ts';
import { differences, managerOf, pathText } from './differences.ts';
import { decodeRecording, encodeRecording, type Recording, type Version } from './format.ts';
import { Replay } from './replay.ts';
import { newestHistory } from './shorten.ts';

fc.configureGlobal({ seed: 1 });

const KIND = {
  group: '',
  version: 'v1',
  resource: 'configmaps',
  kind: 'ConfigMap',
  isNamespaced: true,
  columns: [],
};
const MAPS = '/k8s/api/v1/configmaps';

/**
 * Builds a recording from a list of writes. Each write advances the revision, starting at 2, and the time by
 * one second. A write without data is a deletion.
 */
function recordingOf(
  writes: readonly (readonly [name: string, data: unknown])[],
  rest: Partial<Recording> = {},
): Recording {
  const versions = writes.map(([name, data], index): Version => {
    const object =
      data === undefined ? undefined : { metadata: { name, namespace: 'a', labels: { name } }, data };
    const cells = object && [name, ['up ', '1970-01-01T00:00:00Z', '!'] as const];
    return { revision: index + 2, timeMs: index * 1000, kind: 0, key: `a/${name}`, object, cells };
  });
  const history = { first: 1, last: writes.length + 1, kinds: [KIND], versions };
  return {
    lab: 'lab',
    driver: 'hollow',
    madeAtMs: 0,
    members: [],
    raft: {},
    history,
    faults: [],
    placements: [],
    traces: { steps: [], missing: [], cursor: '' },
    logs: [],
    missing: [],
    ...rest,
  };
}

function dataAt(recording: Recording, revision: number, query = ''): unknown {
  const { code, body } = answerFrom(
    new Replay(recording),
    `${MAPS}?resourceVersion=${revision}&resourceVersionMatch=Exact${query}`,
  );
  const { items = [] } = body as { items?: { metadata: { name: string }; data: unknown }[] };
  return code === 200 ? Object.fromEntries(items.map(({ metadata, data }) => [metadata.name, data])) : code;
}

/**
 * Generates random JSON values. Object keys come from a small set, so that two values often have keys in
 * common.
 */
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, 0, '', true, 'x'),
    fc.array(tie('value'), { maxLength: 2 }),
    fc.dictionary(fc.constantFrom('a', '0', 'length', 'constructor', '__proto__'), tie('value')),
  ),
}));
const anyJson = values.map((value) => JSON.parse(JSON.stringify(value)) as unknown);

suite('a recording', () => {
  test('applying deltaOf(before, after) to "before" gives "after", even after a JSON round trip', async () => {
    const holds = (before: unknown, after: unknown) => {
      const [delta] = JSON.parse(JSON.stringify([deltaOf([before], [after]) ?? {}]));
      assert.deepEqual(withDelta([before], delta), [after]);
    };
    await fc.assert(fc.property(anyJson, anyJson, holds), { numRuns: 2000 });
  });

  test('REC-2 a list at any retained revision returns the objects as of that revision, even after old history is dropped', async () => {
    const write = fc.tuple(fc.constantFrom('x', 'y', 'z'), fc.option(anyJson, { nil: undefined, freq: 3 }));
    await fc.assert(
      fc.property(fc.array(write, { maxLength: 20 }), fc.constantFrom(1, 0.5, 0), (writes, share) => {
        const whole = recordingOf(writes);
        const recording = decodeRecording(
          encodeRecording({ ...whole, history: newestHistory(whole.history, share) }),
        );
        const { first, last } = recording.history;
        assert.equal(last - first, Math.floor(writes.length * share));
        for (let revision = 0; revision <= last + 1; revision++) {
          const wanted = [...new Map(writes.slice(0, revision - 1))].filter(([, data]) => data !== undefined);
          assert.deepEqual(
            dataAt(recording, revision),
            revision < first || revision > last ? 410 : Object.fromEntries(wanted),
          );
        }
      }),
    );
  });

  test("an update of a node's image pulls counts as a heartbeat", () => {
    const versions = [{}, { [IMAGE_PULLS_ANNOTATION]: '[]' }, { other: '1' }].map((annotations, index) => ({
      revision: index + 2,
      timeMs: 0,
      kind: 0,
      key: 'n',
      object: { metadata: { name: 'n', annotations } },
      cells: undefined,
    }));
    const history = { first: 2, last: 4, kinds: [{ ...KIND, kind: 'Node' }], versions };
    const replay = new Replay(recordingOf([], { history }));
    assert.deepEqual(
      replay.writes.map((write) => replay.isHeartbeat(write)),
      [true, false],
    );
  });

  test('a recording serves selector, single-object and table requests like the API server', () => {
    const recording = recordingOf([
      ['x', 1],
      ['y', 2],
      ['x', 3],
    ]);
    assert.deepEqual(dataAt(recording, 3, '&labelSelector=name+in+(x)'), { x: 1 });
    assert.deepEqual(dataAt(recording, 4, '&fieldSelector=metadata.name!%3Dx'), { y: 2 });
    assert.equal(dataAt(recording, 4, '&labelSelector=a+b'), 400);
    const ask = (path: string, accept?: string) =>
      JSON.stringify(answerFrom(new Replay(recording), path, accept));
    assert.match(ask('/k8s/api/v1/namespaces/a/configmaps/x'), /"resourceVersion":"4"\},"data":3/);
    assert.match(ask('/k8s/api/v1/namespaces/b/configmaps/x'), /"code":404/);
    assert.match(ask(MAPS, 'application/json;as=Table'), /"cells":\["x","up 2s!"\]/);
    assert.deepEqual(Object.values(parseApiPath('/api/v1/namespaces/a') ?? {}), [
      '',
      'namespaces',
      undefined,
      'a',
      undefined,
    ]);
  });

  test('a newer format is rejected', () => {
    assert.throws(() => decodeRecording('{"version":2}'), /has format 2, and this kubelab reads format 1/);
  });

  test("during replay, a node's state reflects the faults injected up to the requested time", () => {
    const faults = (['cut', 'kill', 'start'] as const).map((operation, atMs) => ({
      atMs,
      operation,
      members: ['node-1'],
    }));
    const replay = new Replay(
      recordingOf([], { faults, members: [{ name: 'node-1', kind: 'node', state: 'paused', isCut: false }] }),
    );
    const states = [-1, 0, 1, 2].flatMap((timeMs) =>
      replay.membersAt(timeMs).map(({ state, isCut }) => `${state} ${isCut}`),
    );
    assert.deepEqual(states, ['running false', 'running true', 'down true', 'running true']);
  });

  test('a diff identifies list items by key, and reports the manager of each changed field', () => {
    const managedFields = [
      {
        manager: 'kubelet',
        time: '1970-01-01T00:00:01Z',
        fieldsV1: { 'f:list': { 'k:{"type":"B"}': { 'f:is': {} } } },
      },
      { manager: 'kubectl', time: '1970-01-01T00:00:02Z', fieldsV1: { 'f:spec': {} } },
    ];
    const before = { metadata: { name: 'a', managedFields }, list: [{ type: 'A' }, { type: 'B', is: 0 }] };
    const after = { ...before, list: [{ type: 'B', is: 1 }, { type: 'A' }] };
    assert.deepEqual(
      differences(before, after).map(({ path }) => pathText(path)),
      ['list[B].is'],
    );
    assert.deepEqual(
      [managerOf(before, after, 2000), managerOf(before, undefined, 2000), managerOf(before, after, 60_000)],
      ['kubelet', undefined, undefined],
    );
  });

  test('the oldest writes and log lines are dropped at the size limit, and the file notes the truncation', () => {
    const noise = () => randomBytes(500).toString('hex');
    const writes = Array.from({ length: 1000 }, (_, index) => [`map-${index % 10}`, noise()] as const);
    const logs = [
      { name: 'loud', text: `${writes.map(noise).join('\n')}\nthe end\n` },
      { name: 'quiet', text: 'all is well\n' },
    ];
    const whole = recordingOf(writes, { logs });
    const template = `${DATA_START}</script>`;
    assert.deepEqual(packRecording(template, whole, 10_000_000).recording, whole);
    const { html } = packRecording(template, whole, 150_000);
    assert.ok(html.length <= 150_000 && html.length > 50_000, String(html.length));
    const kept = unpackRecording(html);
    assert.match(
      kept.missing.join(' '),
      /^The revisions before \d+ were dropped .* 0\.15 MB\. The oldest lines of 1 of the logs/,
    );
    assert.ok(kept.history.first < kept.history.last);
    for (const revision of [kept.history.first, 1001])
      assert.deepEqual(dataAt(kept, revision), dataAt(whole, revision));
    assert.deepEqual(
      kept.logs.map(({ text }) => text.slice(-8)),
      ['the end\n', 'is well\n'],
    );
    assert.throws(() => packRecording(template, whole, 1000), /the current objects alone need \d+ kB/);
  });
});
