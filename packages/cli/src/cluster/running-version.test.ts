import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberStatus } from '@kubelab/lab';
import { KUBELAB_VERSION } from '@kubelab/lab/self';
import { testPlan } from '@kubelab/lab/testing';
import { otherVersion } from './running-version.ts';

const running = (versions: Record<string, string | undefined>) =>
  new Map<string, MemberStatus>(
    Object.entries(versions).map(([name, version]) => [name, { state: 'running', version }]),
  );

test('a lab runs another version if any member reports one, or is too old to report it', () => {
  const plan = testPlan();
  assert.equal(otherVersion(plan, running({})), undefined);
  assert.equal(otherVersion(plan, running({ 'node-1': KUBELAB_VERSION, 'etcd-1': undefined })), undefined);
  assert.match(
    otherVersion(plan, running({ 'node-1': KUBELAB_VERSION, 'etcd-1': '' })) ?? '',
    /running an earlier version/,
  );
  assert.match(otherVersion(plan, running({ 'node-1': '99.0.0' })) ?? '', /running kubelab 99\.0\.0/);
});

test('only Compose can update its lab', () => {
  const plan = { ...testPlan({ driver: 'docker' }), compose: { project: 'p', network: 'n', containers: {} } };
  assert.throws(() => otherVersion(plan, running({ 'node-1': '' })), { hint: /docker compose -p p up -d/ });
});
