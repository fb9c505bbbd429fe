import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { must } from '@kubelab/component-base';
import { LabFolder, type OpenLab } from '@kubelab/lab';
import { type MemberPlan, membersOf } from '@kubelab/lab/plan';
import { testPlan } from '@kubelab/lab/testing';
import { SILENT } from '../reporter.ts';
import { debugMember } from './debug.ts';
import { restartMembers } from './restart.ts';

/** A lab in which only the controller managers run. It has no credentials, so API requests fail at once. */
async function labWithoutApi(t: TestContext, updateCode: () => Promise<void>) {
  const home = mkdtempDisposableSync(join(tmpdir(), 'kubelab-restart-'));
  t.after(() => home.remove());
  const plan = testPlan({ apiservers: 2 });
  const state = { version: 1, plan, down: [] } as const;
  const folder = new LabFolder('lab', home.path);
  await folder.create(state);

  const managers = membersOf(plan, 'controller-manager');
  const running = new Set(managers.map(({ name }) => name));
  const driver = {
    updateCode,
    status: async () => new Map([...running].map((name) => [name, { state: 'running', restarts: 0 }])),
    lastLines: async () => [],
    stop: async (_: unknown, { name }: MemberPlan) => void running.delete(name),
    async restart(_: unknown, members: readonly MemberPlan[]) {
      for (const { name } of members) running.add(name);
    },
  };
  return { lab: { plan, state, folder, driver } as unknown as OpenLab, managers, running };
}

test('if the API is unavailable, restart says what it did and what to do next', async (t) => {
  const { lab, managers } = await labWithoutApi(t, async () => undefined);

  await assert.rejects(restartMembers(lab, managers, SILENT), {
    message: /^restarted controller-manager-1.*roles: the Kubernetes API is unavailable.*"kubelab status"/,
  });
});

test('debug starts the other replicas again if the code cannot be built', async (t) => {
  const { lab, managers, running } = await labWithoutApi(t, () => Promise.reject(new Error('syntax error')));

  await assert.rejects(debugMember(lab, must(managers[0]), { port: 0, wait: false }, SILENT), /syntax error/);

  assert.deepEqual([...running], ['controller-manager-1', 'controller-manager-2']);
});
