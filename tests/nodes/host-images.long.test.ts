/** Images from a real Docker engine with the containerd image store, in a sandbox without a route out. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { tryNode } from '@kubelab/lab/netns';
import { bundleMembers } from '@kubelab/lab/processes';
import { execute, must, ROOT } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox } from '../support/test-image.ts';

// Some pods use images that cannot be pulled.
expectWarnings(FAILING_PODS);

const DOCKER = join(ROOT, '.cache/newer-docker/usr');
const machine = await tryNode();
const skip =
  (!machine.ok && machine.why) ||
  (findBusybox() === undefined && 'no static busybox is installed') ||
  ((await execute('findmnt', ['--types', 'cgroup2'])).code !== 0 && 'needs a cgroup v2 hierarchy') ||
  (!existsSync(join(DOCKER, 'sbin/dockerd')) && 'a current Docker is missing: run "npm run test:long"');

test('a containerd node runs the images that the user meant', { skip }, async (t) => {
  await bundleMembers();
  const folder = mkdtempSync('/var/tmp/kubelab-test-');
  t.after(() => removeTree(folder));
  const sandbox = [join(ROOT, 'tests/support/sandbox.sh'), folder, '', 'env', '-u', 'NODE_TEST_CONTEXT'];
  const cases = [
    process.execPath,
    '--test-reporter=spec',
    join(ROOT, 'tests/support/host-image-cases.ts'),
    DOCKER,
  ];
  const report = must('the cases', await execute('sh', [...sandbox, ...cases], { timeoutMs: 900_000 }));
  t.diagnostic(report);
  assert.match(report, /pass [1-9]/);
});
