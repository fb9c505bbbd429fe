import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateSync, gunzipSync, gzipSync, inflateSync } from 'node:zlib';
import { repetitions } from '@kubelab/component-base/testing';
import type { Recording } from '@kubelab/inspect/recording';
import { DATA_START, packRecording, unpackedText } from '@kubelab/inspect/recording-file';
import * as fc from 'fast-check';
import { cleanRecording } from './clean-recording.ts';
import { describeKind } from './kinds.ts';

fc.configureGlobal({ seed: 1 });

const hex = (text: string) => Buffer.from(text).toString('hex');
const base64 = (text: string) => Buffer.from(text).toString('base64');
const ENCODERS: Readonly<Record<string, (text: string) => string>> = {
  base64,
  base64url: (text) => Buffer.from(text).toString('base64url'),
  wrapped: (text) => base64(text).replace(/.{64}/g, '$&\n'),
  indented: (text) => base64(text).replace(/.{64}/g, '$&\n  '),
  hex,
  upperHex: (text) => hex(text).toUpperCase(),
  json: (text) => JSON.stringify({ text }),
  asciiJson: (text) =>
    JSON.stringify(text).replace(
      /[^ -~]|[<>&+=]/g,
      (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
    ),
  url: encodeURIComponent,
  form: (text) => new URLSearchParams({ text }).toString(),
  everyByte: (text) => hex(text).replace(/../g, '%$&'),
  goBytes: (text) => `[${Buffer.from(text).join(' ')}]`,
  gzip: (text) => gzipSync(text).toString('base64'),
  zlib: (text) => deflateSync(text).toString('base64'),
};

/**
 * Returns the decodings of `text` that a determined reader might try, including decompression. It shares no
 * code with the cleaner.
 */
function decodingsOf(text: string): string[] {
  const attempt = <T>(decode: () => T): T[] => {
    try {
      return [decode()];
    } catch {
      return [];
    }
  };
  const all = (pattern: RegExp) => text.match(pattern) ?? [];
  const buffers = [
    ...all(/(?:[\w+/-]{64}\n *)*[\w+/-]+/g).flatMap((run) =>
      run.length < 6 ? [] : Buffer.from(run, 'base64'),
    ),
    ...all(/(?:[\da-f]{2}){4,}/gi).map((run) => Buffer.from(run, 'hex')),
    ...all(/\[[\d ]+\]/g).map((list) => Buffer.from(list.slice(1, -1).split(' ').map(Number))),
  ];
  return [
    ...buffers.flatMap((bytes) =>
      bytes[0] === 0x1f || bytes[0] === 0x78
        ? [bytes, ...attempt(() => gunzipSync(bytes)), ...attempt(() => inflateSync(bytes))]
        : [bytes],
    ),
    ...all(/"(?:[^"\\\n]|\\.)*"/g).flatMap((literal) => attempt(() => JSON.parse(literal) as string)),
    ...all(/[\w%+.!~*'()-]+/g).flatMap((word) =>
      attempt(() => decodeURIComponent(word.replaceAll('+', ' '))),
    ),
  ].map(String);
}

function canRecover(value: string, file: string): boolean {
  const texts = new Set([unpackedText(file).replace(/\d{4}-[\d-]+T[\d:]+Z /g, '')]);
  for (const text of texts) {
    if (text.includes(value)) return true;
    for (const decoded of decodingsOf(text)) texts.add(decoded);
  }
  return false;
}

/**
 * Builds a recording in which `value` appears only in an old version of a Secret. `copy` is planted in every
 * part of the recording.
 */
function recordingWith(value: string, copy: string): Recording {
  const metadata = { name: 'a', namespace: 'default', annotations: { copy } };
  const objects = [
    ['secrets', { kind: 'Secret', metadata, data: { a: base64(value) } }],
    ['secrets', { kind: 'Secret', metadata, data: {} }],
    ['configmaps', { kind: 'ConfigMap', metadata, data: { copy }, binaryData: { copy: base64(copy) } }],
    ['events', { kind: 'Event', metadata, involvedObject: {}, message: `failed: ${copy}` }],
    ['widgets', { kind: 'Widget', metadata, spec: { list: [copy], [copy]: true } }],
  ] as const;
  const step = {
    verb: 'create',
    group: '',
    resource: 'pods',
    kind: 'Pod',
    name: 'a',
    user: '',
    server: '',
    atMs: 1,
  };
  const work = [{ what: 'container', startMs: 1, endMs: 2, error: copy }];
  return {
    lab: 'lab',
    driver: 'hollow',
    madeAtMs: 1,
    members: [],
    faults: [],
    raft: { 'etcd-1': { entries: [{ keys: [copy] }] } },
    history: {
      first: 1,
      last: objects.length,
      kinds: objects.map(([resource]) => describeKind('', resource, undefined).kind),
      versions: objects.map(([, object], kind) => ({
        revision: kind + 1,
        timeMs: 0,
        kind,
        key: 'default/a',
        object,
      })),
    },
    placements: [{ pod: 'default/a', time: '', nodes: [], advice: [copy] }],
    traces: { steps: [{ ...step, note: { by: 'kubelet', causes: [], work } }], missing: [], cursor: '' },
    logs: [
      { name: 'default/a/c', text: `${copy}\n`.replace(/.*\n/g, '2020-01-01T00:00:00Z $&') },
      { name: 'apiserver-1', text: `${JSON.stringify({ msg: copy })}\n` },
    ],
    missing: [copy],
  };
}

const fileOf = (recording: Recording) => packRecording(`${DATA_START}</script>`, recording, 1e8).html;

test('REC-1 a secret value cannot be recovered from the file, however its encodings are nested', async () => {
  const unit = fc.constantFrom(...('abcXYZ019 !"%&\'+/:<=\\_-ä€😀'.match(/./gu) ?? []));
  const line = fc.string({ unit, minLength: 2, maxLength: 60, size: 'max' }).map((text) => `Q${text}7`);
  const layer = fc.tuple(
    fc.constantFrom(...Object.keys(ENCODERS)),
    fc.constantFrom('', ' ', 'a ', 'ab ', 'got: '),
  );
  const layers = fc.array(layer, { maxLength: 4 });
  await fc.assert(
    fc.property(fc.array(line, { minLength: 1, maxLength: 3 }), layers, (lines, nesting) => {
      const hidden = lines.at(-1) ?? '';
      const copy = nesting.reduce((text, [name, before]) => ENCODERS[name]?.(before + text) ?? '', hidden);
      const raw = recordingWith(lines.join('\n'), copy);
      assert.ok(
        canRecover(hidden, fileOf(recordingWith('', copy))),
        'the decoder finds the copy before cleaning',
      );
      assert.ok(!canRecover(hidden, fileOf(cleanRecording(raw, []))), copy);
    }),
    {
      numRuns: repetitions(100),
      examples: [
        [
          ['Qaa7'],
          [
            ['goBytes', ''],
            ['form', ''],
          ],
        ],
      ],
    },
  );
});

test('Secret values are redacted even if the Secret is not in the recorded history', () => {
  const later = { kind: 'Secret', data: { a: base64('hunter7') } };
  const cleaned = cleanRecording(recordingWith('', 'hunter7'), [later, undefined]);
  assert.ok(!canRecover('hunter7', fileOf(cleaned)));
});
