import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { canRepeat, repeatSession, sessionsOf } from '../support/transcript.ts';

/**
 * Replays the terminal sessions in `tests/kubectl`, which use every kubectl command, with the oldest and
 * newest installed versions.
 */
const versions = [...installedKubectls(['1.27', '1.28', '1.29', '1.30', '1.31', '1.32', '1.33'])];
const kubectls = new Map([versions[0], versions.at(-1)].filter((each) => each !== undefined));
const busybox = findBusybox();

function unavailable(): string | false {
  if (process.getuid?.() !== 0) return 'needs root for network namespaces';
  if (kubectls.size === 0) return 'no kubectl is installed';
  if (busybox === undefined) return 'no static busybox is installed';
  if (!['/usr/sbin/dockerd', '/usr/bin/dockerd'].some(existsSync)) return 'dockerd is not installed';
  return false;
}

/**
 * Declares one test for each combination of a session in `files` and a kubectl version. Call this inside a
 * suite that starts `lab`.
 */
function testSessions(lab: TestLab, files: readonly string[]): void {
  let count = 0;
  for (const session of files.flatMap(sessionsOf))
    for (const [version, kubectl] of kubectls) {
      if (!canRepeat(session, version)) continue;
      const namespace = `session-${++count}`;
      test(`kubectl ${version}: ${session.title}`, () => repeatSession(lab, session, { kubectl, namespace }));
    }
}

suite('kubectl commands with real containers', { skip: unavailable(), timeout: 1_800_000 }, () => {
  const lab = new TestLab('kubectl');

  before(async () => {
    const few = ['--etcd', '1', '--apiservers', '1', '--nodes', '1', '--timings', 'kubernetes'];
    await lab.ok(['up', '--driver', 'netns', '--yes', ...few], { timeoutMs: 240_000 });
    const archive = join(lab.home, 'web.tar');
    await writeTestImage(archive, busybox ?? '');
    await lab.ok(['load', archive]);
    await lab.ok(['docker', 'node-1', '--', 'tag', TEST_IMAGE, 'web:1']);
  });
  after(() => lab.remove());

  testSessions(lab, ['every-day.txt', 'create-and-read.txt', 'access-and-settings.txt', 'containers.txt']);
});

// These sessions create many pods, but only look at API objects, so a hollow node is enough.
suite('kubectl commands that change objects', {
  skip: kubectls.size === 0 && 'no kubectl is installed',
  timeout: 900_000,
}, () => {
  const lab = new TestLab('kubectl-light');

  before(() => lab.ok(['up', '--light']));
  after(() => lab.remove());

  testSessions(lab, ['change.txt', 'apply-and-delete.txt']);
});
