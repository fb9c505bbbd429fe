import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LabFolder, type MemberStatus, type OpenLab } from '@kubelab/lab';
import { composePlan, type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { onlyPrograms } from '@kubelab/lab/testing';
import { FailingMembers } from '../cluster/failing.ts';
import { explainFailure } from './explain-failure.ts';

function explain(status: () => Promise<ReadonlyMap<string, MemberStatus>>): Promise<string> {
  const plan = composePlan();
  const lastLines = (_: unknown, { name }: MemberPlan) =>
    Promise.resolve([
      `{"level":"error","msg":"${name} cannot start","err":{"message":"EACCES"}}`,
      'a plain line',
      '',
    ]);
  const folder = new LabFolder('no-such-lab');
  const lab = { plan, folder, driver: { status, lastLines } } as unknown as OpenLab;
  const failing = new FailingMembers(lab, new Map());
  failing.awaited = membersOf(plan, 'node').slice(1);
  return explainFailure(lab, failing);
}

test("a failed start shows the crash-looping component's log and the problems that kubelab doctor finds", async (t) => {
  onlyPrograms(t, {});
  const text = await explain(() =>
    Promise.resolve(new Map([['etcd-3', { state: 'restarting', restarts: 2 }]])),
  );
  assert.match(
    text,
    /Last log lines of etcd-3.*\n {2}error: etcd-3 cannot start: EACCES\n {2}a plain line\n/,
  );
  assert.match(text, /WRONG +engine/);
  assert.doesNotMatch(text, /^(ok|note) /m);
});

test('if no component has crashed, a failed start shows the log of the component that it was waiting for', async (t) => {
  onlyPrograms(t, {});
  assert.match(await explain(() => Promise.resolve(new Map())), /Last log lines of node-2/);
});

test('the results of doctor are shown even if the engine is unreachable', async (t) => {
  onlyPrograms(t, {});
  assert.match(await explain(() => Promise.reject(new Error('gone'))), /^\n.*doctor" finds:\nWRONG/);
});
