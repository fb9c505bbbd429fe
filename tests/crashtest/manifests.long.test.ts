import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { suite, test } from 'node:test';
import { listen } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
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

async function withoutUnshare(folder: string): Promise<Record<string, string>> {
  await writeFile(join(folder, 'unshare'), '#!/bin/sh\necho not permitted >&2; exit 1', { mode: 0o755 });
  return { TMPDIR: folder, PATH: `${folder}:${process.env.PATH}` };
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

  test('the operator starts if the files of its read-only mounts are on a noexec file system', {
    skip: withoutNamespaces,
  }, async (t) => {
    const folder = await scratch(t);
    const script = `
      import { execFileSync } from 'node:child_process';
      import { Isolation } from '${join(ROOT, 'packages/cli/src/crashtest/manifests/isolation.ts')}';
      using isolation = new Isolation();
      await isolation.open(false, 0);
      const mounts = [{ source: '/run/settings', target: '/settings', isReadOnly: true }];
      const [program, ...words] = await isolation.prefix('${folder}/pod', 'pod', mounts, ['/run/resolv.conf', process.cwd()]);
      execFileSync(program, [...words, 'sh', '-c', 'cat /run/resolv.conf /settings && ! echo > /settings'], { stdio: 'inherit' });`;
    // The kernel locks the flags of a mount when a second user namespace inherits it.
    const enter = ['--map-root-user', '--mount'];
    const prepare =
      'mount -t tmpfs -o noexec none /run && echo a > /run/resolv.conf && echo b > /run/settings && exec unshare "$@"';
    const { code, stdout, stderr } = await execute('unshare', [
      ...enter,
      'sh',
      '-c',
      prepare,
      'sh',
      ...enter,
      process.execPath,
      '--input-type=module',
      '-e',
      script,
    ]);
    assert.equal(code, 0, stderr);
    assert.equal(stdout, 'a\nb\n');
  });

  test('if unshare fails, an operator finds its volumes and serves its webhooks with a CA from the setup', async (t) => {
    const [folder, keys] = [await scratch(t), await scratch(t)];
    const authority = await createAuthority('own', Date.now());
    const request = { commonName: 'webhook', dnsNames: ['webhook.ops.svc'], usages: ['server'] } as const;
    const { cert, key } = await issueCertificate(authority, request, Date.now());
    for (const [name, text] of Object.entries({ 'tls.crt': cert, 'tls.key': key, 'ca.crt': authority.cert }))
      await writeFile(join(keys, name), text);
    // The operator uses the host network, so it needs a free port.
    const server = createServer();
    await listen(server, { host: '127.0.0.1', port: 0 });
    const { port } = server.address() as AddressInfo;
    server.close();
    const manifests = (await readFile(INSTALL, 'utf8'))
      .replaceAll('inject-ca-from:', 'inject-ca-from-secret:')
      .replace('9443', String(port))
      .replace('--pod=$(POD_NAME)', `--leader-elect, --port=${port}, --config=/kubelab-test.conf`);
    const { code, stdout, stderr } = await crashtest(
      [
        '--manifests=-',
        `--setup=kubectl -n ops create configmap settings --from-literal=greeting=/etc/kubelab-test/state && kubectl -n ops create secret generic serving --from-file=${keys}`,
        `--workload=${CONVERT} && ${create()} && kubectl get configmap db -o jsonpath={.data.by} | grep webhook && ${awaitOutput('get secret db')}`,
        '--budget=1ms',
        '--',
        process.execPath,
        join(import.meta.dirname, 'relocated-operator.ts'),
      ],
      await withoutUnshare(folder),
      manifests,
    );
    assert.equal(code, 0, stdout + stderr);
    assert.match(stderr, /leader election is turned off with --leader-elect=false/);
    assert.match(stderr, /the operator cannot find \/own,/);
    assert.deepEqual([existsSync('/etc/kubelab-test'), await readdir(folder)], [false, ['unshare']]);
  });

  test('if unshare fails, an operator that would write to the host is not started', async (t) => {
    const folder = await scratch(t);
    const { code, stderr } = await crashtest(
      ['--manifests=-', SETUP, '--workload=true', ...OPERATOR],
      await withoutUnshare(folder),
      (await readFile(INSTALL, 'utf8')).replace('/etc/kubelab-test', '/var/tmp/kubelab-test-state'),
    );
    assert.equal(code, 2);
    assert.match(
      stderr,
      /not permitted\), so the operator would write to this machine's .*\/kubelab-test-state\./,
    );
  });
});
