import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { execute, ROOT } from '../support/lab.ts';
import { awaitOutput, create, scratch, withoutKubectl } from './support.ts';

const withoutNamespaces =
  spawnSync('unshare', ['--map-root-user', '--mount', '--net', 'true']).status !== 0 &&
  'user namespaces are not allowed';
const INSTALL = join(import.meta.dirname, 'install.yaml');
const SETUP = '--setup=kubectl -n ops create configmap settings --from-literal=greeting=hello';
const CONVERT = `echo '{"apiVersion": "example.com/v2", "kind": "Pair", "metadata": {"name": "a"}}' | kubectl create --validate=false -f -`;
const OPERATOR = ['--', process.execPath, join(import.meta.dirname, 'pod-operator.ts'), '--local'];

function crashtest(words: readonly string[], env: Record<string, string>, input = '') {
  return execute(join(ROOT, 'kubelab'), ['crashtest', '--settle=1s', ...words], {
    env,
    input,
    timeoutMs: 600_000,
  });
}

suite('crashtest --manifests', { concurrency: true, skip: withoutKubectl }, () => {
  test('two parallel copies of an operator can use the same ports and paths, and write no files on the host', {
    skip: withoutNamespaces,
  }, async (t) => {
    const folder = await scratch(t);
    const report = await scratch(t);
    const available = 'kubectl -n ops wait --for=condition=Available deployment/operator';
    const { code, stdout, stderr } = await crashtest(
      [
        '--manifests=-',
        '--jobs=2',
        '--json',
        SETUP,
        `--workload=${available} && ${CONVERT} && ${create()} && ${awaitOutput('get secret db')}`,
        `--check=test "$(kubectl get secret db -o jsonpath={.data.by})" = ${btoa('webhook')}`,
        '--budget=1ms',
        `--report=${report}`,
        ...OPERATOR,
      ],
      { TMPDIR: folder },
      await readFile(INSTALL, 'utf8'),
    );
    assert.equal(code, 0, stdout + stderr);
    assert.match(await readFile(join(report, 'report.txt'), 'utf8'), /No findings/);
    assert.match(stderr, /the service account operator is not allowed to list secrets/);
    assert.match(stderr, /ServiceMonitor metrics was skipped/);
    assert.doesNotMatch(stderr, /Certificate serving was skipped/);
    const paths = ['/kubelab-test.conf', '/etc/kubelab-test', '/tmp/kubelab-test-ready', '/own'];
    assert.deepEqual([...paths.filter(existsSync), ...(await readdir(folder))], []);
  });

  test("a replay installs its manifests and injects operator downtime when the webhook's failurePolicy is Ignore", {
    skip: withoutNamespaces,
  }, async (t) => {
    const folder = await scratch(t);
    const stdin = (await readFile(INSTALL, 'utf8')).replace('  sideEffects:', '  failurePolicy: Ignore\n$&');
    const replay = {
      kind: 'CrashtestReplay',
      format: 1,
      manifests: { sources: ['-'], stdin },
      operator: OPERATOR.slice(1),
      workload: `${create()} && ${awaitOutput('get secret db')}`,
      fault: {
        type: 'downtime',
        at: { action: 'create', resource: 'configmaps', object: 'ConfigMap db', fields: '', nth: 1 },
      },
    };
    await writeFile(join(folder, 'replay.json'), JSON.stringify(replay));
    const { code, stdout, stderr } = await crashtest(
      [SETUP, '--attempts=1', '--replay', join(folder, 'replay.json')],
      { TMPDIR: folder },
    );
    assert.equal(code, 0, stdout + stderr);
  });

  test('if unshare fails, an operator that would write to the host is not started', async (t) => {
    const folder = await scratch(t);
    await writeFile(join(folder, 'unshare'), '#!/bin/sh\necho not permitted >&2; exit 1', { mode: 0o755 });
    const { code, stderr } = await crashtest(
      ['--manifests=-', SETUP, '--workload=true', ...OPERATOR],
      { TMPDIR: folder, PATH: `${folder}:${process.env.PATH}` },
      (await readFile(INSTALL, 'utf8')).replace('/etc/kubelab-test', join(folder, 'state')),
    );
    assert.equal(code, 2);
    assert.match(stderr, /not permitted\), the operator does not get .*\/own, .*\/serviceaccount\./);
    assert.match(stderr, /would write to this machine's .*\/state instead/);
  });
});
