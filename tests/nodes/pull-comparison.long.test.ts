/**
 * The same pulls with and without the image cache, on troubled networks, in a sandbox without a route out.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { tryNode } from '@kubelab/lab/netns';
import { execute, must, ROOT } from '../support/lab.ts';

const NEWER = join(ROOT, '.cache/newer-docker/usr');
const machine = await tryNode();
const unavailable =
  (!machine.ok && machine.why) ||
  ((await execute('findmnt', ['--types', 'cgroup2'])).code !== 0 && 'needs a cgroup v2 hierarchy');
const noNewer =
  !existsSync(join(NEWER, 'sbin/dockerd')) && 'a current Docker is missing: run "npm run test:long"';

for (const isNewer of [false, true])
  for (const runtime of ['containerd', 'docker']) {
    const title = `the cache makes no pull worse with ${isNewer ? 'a current' : "this machine's"} ${runtime}`;
    test(title, { skip: unavailable || (isNewer && noNewer) }, async (t) => {
      const folder = mkdtempSync('/var/tmp/kubelab-test-');
      t.after(() => removeTree(folder));
      const sandbox = [join(ROOT, 'tests/support/sandbox.sh'), folder, '', 'env', '-u', 'NODE_TEST_CONTEXT'];
      const cases = [
        process.execPath,
        '--test-reporter=spec',
        join(ROOT, 'tests/support/pull-comparison-cases.ts'),
        runtime,
      ];
      const env = isNewer ? { PATH: `${NEWER}/bin:${NEWER}/sbin:${process.env.PATH}` } : {};

      const report = must(
        'the cases',
        await execute('sh', [...sandbox, ...cases], { env, timeoutMs: 900_000 }),
      );
      t.diagnostic(report);
      assert.match(report, /pass [1-9]/);
    });
  }
