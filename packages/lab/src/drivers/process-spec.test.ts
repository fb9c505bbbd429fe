import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composePlan } from '../compose/plan.ts';
import type { LabPlan } from '../core/plan.ts';
import { LabFolder } from '../folder/folder.ts';
import { processSpec } from './process-spec.ts';

test("upstream's programs bypass the shell's proxy for the lab's networks, and keep the existing no_proxy entries", (t) => {
  const upstream = {
    etcd: '/etcd',
    apiserver: '/api',
    scheduler: '/scheduler',
    'controller-manager': '/manager',
  };
  const plan: LabPlan = { ...composePlan(undefined, 'dual'), driver: 'netns', upstream };
  const lab = { plan, folder: new LabFolder('a', '/labs') };
  const members = plan.members.filter(({ kind }) => kind in upstream);
  assert.ok(members.length >= 4);
  const env = t.mock.property(process, 'env', { https_proxy: 'http://proxy:3128', no_proxy: '.corp' });
  const list = `.corp,${plan.memberCidr},${plan.clusterCidr},${plan.serviceCidr},.svc,.cluster.local`;
  for (const member of members)
    assert.deepEqual(processSpec(lab, member).env, { NO_PROXY: list, no_proxy: list });
  env.mock.mockImplementation({});
  for (const member of members) assert.deepEqual(processSpec(lab, member).env, {});
});
