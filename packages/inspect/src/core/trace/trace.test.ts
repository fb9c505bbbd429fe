import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { buildTrace, type TraceChoice } from './build.ts';
import { joinTraces, type Step } from './data.ts';
import { CONTROLLER_FILES, STEP_FILES } from './files.ts';
import { renderTrace, rowsOf } from './rows.ts';
import type { TraceSubject } from './writes.ts';

const ROOT = resolve(import.meta.dirname, '../../../../..');
const MANAGER = 'system:kube-controller-manager';

function subjectOf(object: string) {
  const [kind = '', name = ''] = object.split('/');
  return { group: '', resource: `${kind}s`, kind, namespace: 'default', name };
}

/**
 * Returns a trace step for a write by kubectl. `more` overrides its fields. The object's name is also used as
 * its uid.
 */
function write(revision: number, verb: string, object: string, more: Partial<Step> = {}): Step {
  const times = { atMs: 1000 + revision * 10, admitMs: 1, storeMs: 2, raft: [revision + 5, 2] as const };
  return {
    ...subjectOf(object),
    ...times,
    verb,
    revision,
    uid: object,
    user: 'admin',
    agent: 'kubectl',
    server: 'apiserver-1',
    ...more,
  };
}

const by = (name: string, ...revisions: number[]) => ({
  user: MANAGER,
  note: { by: name, causes: revisions.map((revision) => ({ revision })) },
});
const STATUS = { subresource: 'status' };

function traceOf(
  steps: readonly Step[],
  object: string,
  metadata?: TraceSubject['metadata'],
  choice?: TraceChoice,
) {
  return buildTrace({ steps, missing: [], cursor: '' }, { ...subjectOf(object), metadata }, choice);
}

/** Returns the revisions of the trace's writes, indented by their depth. */
function shape(...words: Parameters<typeof traceOf>): string[] {
  const trace = traceOf(...words);
  return (trace === undefined ? [] : rowsOf(trace, false))
    .filter(({ span }) => span.type === 'write')
    .map(
      ({ span, branches }) =>
        `${' '.repeat(branches.length / 2)}${span.id}${span.inferred === undefined ? '' : ` ${span.inferred}`}`,
    );
}

test('the rendered trace shows who did what and when, and user-provided text cannot add lines to it', () => {
  const work = [
    { what: 'image', detail: 'web:1', startMs: 1115, endMs: 1119, error: 'no\nsuch \u001b[2Jimage' },
  ];
  const steps = [
    write(10, 'create', 'pod/web'),
    write(12, 'update', 'pod/web', {
      ...STATUS,
      state: 'Pending',
      user: 'system:node:node-1',
      note: { by: 'kubelet', causes: [{ revision: 10, seenMs: 1105 }], work },
    }),
    write(13, 'create', 'pod/', {
      ...by('replicaset', 12),
      revision: undefined,
      raft: undefined,
      storeMs: undefined,
      refusal: '403 Forbidden',
    }),
  ];
  const trace = traceOf([...steps, ...steps.slice(-1)], 'pod/web');
  assert.ok(trace !== undefined);
  assert.deepEqual(renderTrace(trace, false).split('\n'), [
    'Revision 10 of 1970-01-01 00:00:01 UTC has caused 1 write within 31 ms.',
    '',
    '   AFTER     TOOK  STEP',
    '  0.0 ms   3.0 ms  kubectl (admin) creates pod/web (revision 10, Raft 15)',
    '  0.0 ms   1.0 ms  ├ apiserver-1 takes the request through authorization, admission and validation',
    '  1.0 ms   2.0 ms  ├ etcd commits Raft index 15 of term 2 as revision 10',
    '  3.0 ms   2.0 ms  ├ kubelet on node-1 receives it through its watch',
    '   15 ms   4.0 ms  ├ kubelet on node-1 fetches the image web:1 ✗ no such ␛[2Jimage',
    '   20 ms   3.0 ms  └ kubelet on node-1 writes the status of pod/web: Pending (revision 12, Raft 17)',
    '   30 ms   1.0 ms    └ replicaset controller asks to create a pod ✗ refused: 403 Forbidden, 2 times',
    '',
  ]);
  assert.match(renderTrace(trace, true), /commits Raft index 17 .* \[packages\/etcd-lite\//);
});

test('TRACE-5 concurrent changes get separate traces, and a write with several causes appears in each of them', () => {
  const steps = [
    write(10, 'create', 'deployment/web'),
    write(11, 'create', 'deployment/other', { atMs: 1100 }),
    write(12, 'create', 'pod/other', by('replicaset', 11)),
    write(13, 'create', 'pod/web', by('replicaset', 10)),
    write(14, 'update', 'slice/all', by('endpointslice', 10, 12)),
    write(15, 'update', 'slice/all', by('endpointslice', 13, 14)),
  ];
  assert.deepEqual(shape(steps, 'deployment/web'), ['10', ' 13', '  15', ' 14']);
  assert.deepEqual(shape(steps, 'deployment/other'), ['11', ' 12', '  14', '   15']);
  assert.deepEqual(traceOf(steps, 'pod/web')?.cause, {
    revision: 10,
    text: 'kubectl (admin) creates deployment/web',
  });
});

test('of the objects that share a revision, the traced one is named as the cause', () => {
  const steps = [
    write(10, 'update', 'clusterrole/admin', { previous: 2, ...by('clusterrole-aggregation', 2) }),
    write(11, 'update', 'namespace/system', { previous: 2, ...by('namespace', 2) }),
  ];
  assert.equal(traceOf(steps, 'namespace/system')?.cause?.text, 'a write of namespace/system');
});

test('TRACE-6 a forged cause header can neither create a cycle in the trace nor impersonate a controller', () => {
  const steps = [
    write(10, 'create', 'pod/a', by('job', 10, 11)),
    write(11, 'create', 'pod/b', { ...by('job', 10), user: 'eve' }),
  ];
  assert.deepEqual(shape(steps, 'pod/a'), ['10', ' 11']);
  assert.equal(traceOf(steps, 'pod/b')?.spans[0]?.actor, 'job (eve)');
});

test('by default, a trace starts at the last write that is neither a status update nor caused by an earlier write', () => {
  const steps = [
    write(10, 'create', 'pod/web'),
    write(11, 'update', 'pod/web', { ...by('scheduler', 10), subresource: 'binding' }),
    write(12, 'update', 'pod/web', { ...by('node-lifecycle'), ...STATUS }),
    write(20, 'update', 'pod/web', { change: 'mark' }),
    write(21, 'delete', 'pod/web', by('kubelet', 20)),
  ];
  assert.deepEqual(shape(steps, 'pod/web'), ['20', ' 21']);
  assert.deepEqual(shape(steps, 'pod/web', undefined, { untilRevision: 19 }), ['10', ' 11']);
  assert.deepEqual(shape(steps, 'pod/web', undefined, { revision: 12 }), ['12']);
  assert.equal(traceOf(steps, 'pod/none'), undefined);
});

test('a change that is no longer in the history is reported as missing, not replaced by an older change', () => {
  const made = write(10, 'create', 'deployment/web', { generation: 1 });
  const live = (resourceVersion: string, generation: number) => ({
    uid: 'deployment/web',
    resourceVersion,
    generation,
  });
  const status = (generation: number) =>
    write(22, 'update', 'deployment/web', { ...by('deployment', 20), ...STATUS, previous: 20, generation });
  const steps = [made, write(21, 'update', 'replicaset/web', by('deployment', 20)), status(2)];
  assert.deepEqual(shape(steps, 'deployment/web', live('22', 2)), ['20', ' 21', ' 22']);
  assert.match(
    traceOf(steps, 'deployment/web')?.notes.join() ?? '',
    /at revision 20 or before, is not in any API server's trace buffer/,
  );
  assert.equal(traceOf([], 'deployment/web', live('22', 2))?.isKnown, false);
  assert.equal(traceOf([made], 'deployment/web', live('30', 2))?.revision, 30);
  // The generation is unchanged, so the unknown write was a status update.
  const known = traceOf([made, status(1)], 'deployment/web', live('22', 1));
  assert.equal(known?.revision, 10);
  assert.match(known.notes.join(), /Some later writes of these objects are missing/);
});

test('a change is not said to be in no trace buffer if a buffer could not be read', () => {
  const missing = ['apiserver-1 does not let this user get the traces.'];
  const metadata = { uid: 'deployment/web', resourceVersion: '22', generation: 2 };
  const trace = buildTrace(
    { steps: [], missing, cursor: '' },
    { ...subjectOf('deployment/web'), metadata },
    {},
  );

  assert.equal(trace?.notes[0], missing[0]);
  assert.match(trace?.notes[1] ?? '', /is not among the steps that could be read\.$/);
});

test("a trace infers the cause of an operator's write, but never of a user's write", () => {
  const operator = { user: 'system:serviceaccount:ops:sites', agent: 'manager' };
  const sent = (revision: number) =>
    write(revision, 'watch', 'site/one', {
      ...operator,
      agent: 'undici',
      revision: undefined,
      sent: revision,
    });
  const steps = [
    write(10, 'create', 'site/one'),
    sent(10),
    write(11, 'update', 'site/one', { ...operator, change: 'finalizers' }),
    write(12, 'create', 'deployment/one', { ...operator, owner: 'site/one' }),
    write(13, 'create', 'replicaset/one', by('deployment', 12)),
    write(14, 'create', 'configmap/one', operator),
    write(15, 'update', 'site/one', { ...operator, ...STATUS }),
    write(16, 'update', 'deployment/one', { owner: 'site/one', subresource: 'scale' }),
    write(17, 'create', 'site/two', operator),
    write(18, 'create', 'configmap/mine'),
  ];
  assert.deepEqual(shape(steps, 'site/one'), [
    '10',
    ' 11 object',
    ' 12 owner',
    '  13',
    ' 14 watch',
    ' 15 object',
  ]);
  const trace = traceOf(steps, 'site/one');
  assert.equal(
    trace?.spans.find(({ type }) => type === 'watch')?.actor,
    'manager (system:serviceaccount:ops:sites)',
  );
  assert.match(
    trace.notes.join(),
    /These writers report no causes: manager \(system:serviceaccount:ops:sites\)/,
  );
});

test("a trace can start at a user's metadata update, but not at an operator's metadata or status update", () => {
  const kopf = { agent: 'kopf' };
  const steps = [
    write(10, 'create', 'thing/z'),
    write(10, 'watch', 'thing/z', { ...kopf, revision: undefined, sent: 10 }),
    write(11, 'create', 'configmap/z', kopf),
    write(12, 'update', 'thing/z', { ...kopf, change: 'metadata' }),
  ];
  assert.deepEqual(shape(steps, 'thing/z'), ['10', ' 11 watch', ' 12 object']);
  steps.push(write(13, 'update', 'thing/z', { ...kopf, change: 'status' }));
  assert.equal(traceOf(steps, 'thing/z')?.revision, 10);
  for (const agent of ['kubectl', 'helm']) {
    const trace = traceOf(
      [...steps, write(14, 'update', 'thing/z', { agent, change: 'metadata' })],
      'thing/z',
    );
    assert.equal(trace?.revision, 14);
    assert.match(renderTrace(trace, false), /previous change of this object, add --revision 10\./);
  }
});

test("a node's reports of its image pulls neither start a trace nor appear in one", () => {
  const steps = [
    write(10, 'update', 'node/z', { change: 'metadata' }),
    write(11, 'update', 'node/z', { agent: 'kubelet', change: 'progress' }),
    write(12, 'update', 'node/z', { ...by('kubelet', 10), change: 'progress' }),
  ];
  assert.deepEqual(shape(steps, 'node/z'), ['10']);
});

test("if a lab reset wrote or deleted an object last, the object's trace names the reset", () => {
  const steps = [write(10, 'create', 'deployment/web', { generation: 1 })];
  const data = { steps, missing: [], cursor: '', resets: [{ atMs: 5000, revisions: [20, 30] as const }] };
  const at = (resourceVersion?: string) =>
    buildTrace(data, {
      ...subjectOf('deployment/web'),
      metadata:
        resourceVersion === undefined ? undefined : { uid: 'deployment/web', resourceVersion, generation: 1 },
    });
  assert.match(
    at('30')?.notes.join() ?? '',
    /^The reset at 1970-01-01 00:00:05 UTC wrote deployment\/web \(revision 30\)/,
  );
  assert.deepEqual([at('20')?.revision, at('31')?.revision], [10, 10]);
  assert.match(at()?.notes.join() ?? '', /no longer exists. It was probably deleted by the reset/);
});

test('a trace of thousands of chained writes resets its indentation instead of indenting without limit', () => {
  const chain = Array.from({ length: 5000 }, (_, index) =>
    write(index + 2, 'create', `job/${index}`, by('cronjob', index + 1)),
  );
  const lines = shape([write(1, 'create', 'cronjob/tick'), ...chain], 'cronjob/tick');
  assert.equal(new Set(lines.map((line) => line.trim())).size, 5001);
  assert.ok(lines.every((line) => line.length < 20));
});

test('joinTraces merges overlapping trace responses without duplicating steps', () => {
  const [a, b, c] = [
    write(1, 'create', 'pod/a'),
    write(2, 'report', 'service/b', { revision: undefined }),
    write(3, 'create', 'pod/c'),
  ];
  const joined = joinTraces(
    { steps: [a, b], missing: ['gone'], cursor: '1' },
    { steps: [{ ...b }, c], missing: [], cursor: '2' },
  );
  assert.deepEqual(joined, { steps: [a, b, c], missing: [], cursor: '2' });
});

test('every source file that a trace links to exists, and every controller is mapped to its own file', () => {
  for (const file of Object.values(STEP_FILES)) assert.ok(existsSync(join(ROOT, file)), file);
  const textOf = (file: string) => readFileSync(join(ROOT, file), 'utf8');
  for (const [name, file] of CONTROLLER_FILES)
    assert.ok(textOf(file).includes(`'${name}'`), `${name} is not in ${file}`);
  const named = new Set(CONTROLLER_FILES.values());
  const controllers = globSync('packages/controller-manager/src/**/*.ts', { cwd: ROOT }).filter(
    (file) => !/\.test\.ts$|\/testing\//.test(file) && /^ +workers[:,]/m.test(textOf(file)),
  );
  assert.deepEqual(
    controllers.filter((file) => !named.has(file)),
    [],
  );
});

test("a trace merges a pod's deletionTimestamp update and its deletion into one step with the effects of both", () => {
  const steps = [
    write(10, 'update', 'pod/a', { change: 'mark', atMs: 1100 }),
    write(11, 'create', 'pod/b', by('replicaset', 10)),
    write(12, 'delete', 'pod/a', { previous: 10, atMs: 1100 }),
    write(13, 'update', 'resourcequota/q', by('quota', 12)),
  ];
  assert.deepEqual(shape(steps, 'pod/a'), ['10', ' 11', ' 13']);
  assert.equal(traceOf(steps, 'pod/a', undefined, { revision: 12 })?.spans[0]?.step?.verb, 'delete');
});
