import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { writeAtomically } from '@kubelab/kubelet/container-inputs';
import { Relocation, withoutLeaderElection } from './relocation.ts';

const CERTS = '/tmp/k8s-webhook-server/serving-certs';

/**
 * Starts a container with one volume for each mount path. Each volume has a file `name` that holds its mount
 * path.
 */
function start(t: TestContext, targets: readonly string[], isReadOnly = true) {
  const folder = mkdtempSync(join(tmpdir(), 'relocation-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const mounts = targets.map((target, index) => {
    const source = join(folder, String(index));
    mkdirSync(source);
    writeFileSync(join(source, 'name'), target);
    return { source, target, isReadOnly };
  });
  const [root, warnings] = [join(folder, 'root'), [] as string[]];
  const relocation = new Relocation(root, targets, (line) => void warnings.push(line));
  relocation.start(mounts);
  return { relocation, root, mounts, warnings };
}

test('paths that lead into a volume or /tmp are rewritten, but similar paths, URLs and comments are not', (t) => {
  const { relocation, root } = start(t, [CERTS, '/config', '/etc/kubelab-test/settings']);
  const cases = [
    `--webhook-cert-path=@${CERTS}`,
    '--files=@/config/a,@/config/b:@/config/',
    '{"dir": "@/config", "socket": "unix://@/tmp/op.sock"}',
    '# dir: /config\ndir: @/etc/kubelab-test\nother: /etc',
    '/configs ./config /usr/config http://config/a https://example.com/config ${HOME}/config /',
  ];
  for (const text of cases)
    assert.equal(relocation.text(text.replaceAll('@', '')), text.replaceAll('@', root));
});

test("in the user's own words, paths that exist only on this machine are kept", (t) => {
  const { relocation, root } = start(t, ['/tmp', '/config', import.meta.dirname]);
  const local = ['/config/op', import.meta.filename, '--log=/tmp/op.log', '--config=/config/name'];
  assert.deepEqual(relocation.commandLine([...local, '--cache=/tmp/cache'], local), [
    ...local.slice(0, 3),
    `--config=${root}/config/name`,
    `--cache=${root}/tmp/cache`,
  ]);
});

test('a restart empties the temporary folder, and keeps the volumes', (t) => {
  const { relocation, mounts } = start(t, [CERTS]);
  const at = (path: string) => join(relocation.temporaryFolder, path);
  writeFileSync(at('left'), '');
  relocation.start(mounts);
  assert.equal(existsSync(at('left')), false);
  assert.equal(readFileSync(at('k8s-webhook-server/serving-certs/name'), 'utf8'), CERTS);
});

test('a nested volume is still there after the outer volume was updated', (t) => {
  const { relocation, root, mounts } = start(t, ['/config/certs', '/config']);
  writeAtomically(mounts[1]?.source ?? '', new Map([['a', { content: Buffer.from('new'), mode: 0o644 }]]));
  relocation.link();
  const read = (path: string) => readFileSync(join(root, path), 'utf8');
  assert.deepEqual([read('config/a'), read('config/certs/name')], ['new', '/config/certs']);
});

test('a configuration file gets the namespace for leader election, and a binary file is left alone', (t) => {
  const { relocation } = start(t, ['/config']);
  const rewritten = (text: string) => Buffer.from(relocation.file(Buffer.from(text), 'ops')).toString();
  const section = 'leaderElection:\n  leaderElect: true\n';
  assert.equal(rewritten(`${section}port: 1\n`), `${section}  resourceNamespace: "ops"\nport: 1\n`);
  for (const text of [`${section}  resourceNamespace: own\n`, 'leaderElection:\n  leaderElect: false\n'])
    assert.equal(rewritten(text), text);
  const binary = Buffer.from('\xff /config', 'latin1');
  assert.equal(relocation.file(binary, 'ops'), binary);
});

test('leader election is turned off unless its namespace is given or the user asks for it', () => {
  const cases = [
    ['--leader-elect', '', 'RELEASE_NAMESPACE', '--leader-elect=false'],
    ['-enable-leader-election=true', '', '', '-enable-leader-election=false'],
    ['--leader-elect --leader-election-namespace=ops', '', '', undefined],
    ['--leader-elect', '', 'LEADER_ELECTION_NAMESPACE', undefined],
    ['--leader-elect --leader-elect', '--leader-elect', '', undefined],
    ['--leader-elect=false --leader-elect-retry-period=2s', '', '', undefined],
  ] as const;
  for (const [words, local, variable, changed] of cases) {
    const warnings: string[] = [];
    const result = withoutLeaderElection(
      words.split(' '),
      [local],
      [variable],
      (line) => void warnings.push(line),
    );
    assert.deepEqual([result.join(' '), warnings.length], [changed ?? words, changed === undefined ? 0 : 1]);
  }
});

test('each volume that nothing names gets a warning', (t) => {
  const { relocation, warnings } = start(t, [
    CERTS,
    '/config',
    '/config/certs',
    '/var/run/secrets/kubernetes.io/serviceaccount',
  ]);
  relocation.text('/config/certs/tls.crt');
  relocation.explain('denied');
  assert.match(warnings[0] ?? '', /without user namespaces \(denied\).*(sysctl|Linux container)/);
  assert.deepEqual(
    warnings.slice(1).map((line) => line.split(',')[0]),
    ['the operator cannot find /config', `the operator finds ${CERTS} only through $TMPDIR`],
  );
});

test('a writable volume whose path is writable on this machine is an error, unless the path is rewritten', (t) => {
  const { relocation } = start(t, ['/tmp', '/var/tmp/kubelab-test'], false);
  assert.throws(
    () => relocation.explain('denied'),
    /would write to this machine's \/var\/tmp\/kubelab-test\./,
  );
  relocation.text('--state=/var/tmp/kubelab-test');
  assert.doesNotThrow(() => relocation.explain('denied'));
});
