/**
 * Tests DNS on a machine whose resolver is on loopback. It uses the installed `dockerd`; versions before 23
 * have the bug that it guards against.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { execute, must } from '../support/lab.ts';
import { findBusybox } from '../support/test-image.ts';

const skip =
  (process.getuid?.() !== 0 && 'starting an engine needs root') ||
  (findBusybox() === undefined && 'no static busybox is installed') ||
  ((await execute('sh', ['-c', 'command -v dockerd'])).code !== 0 && 'dockerd is not installed');

/** The namespaces have no route out, and an empty `/run` hides the machine's engine. */
const SET_UP = `ip link set lo up
mount -t tmpfs tmpfs /run
mkdir "$0/etc" "$0/work"
mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/work" overlay /etc
rm -f /etc/resolv.conf
echo 'nameserver 127.0.0.53' >/etc/resolv.conf
exec env -u DOCKER_HOST -u DOCKER_CONTEXT -u KUBELAB_TEST_IMAGES DOCKER_CONFIG="$0" "$@" "$0"`;

test('nodes, API servers and kubectl resolve outside names through a stub resolver', { skip }, async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-resolver-'));
  const namespaces = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];
  const program = [process.execPath, join(import.meta.dirname, 'stub-resolver.ts')];
  const outcome = await execute('unshare', [...namespaces, 'sh', '-ec', SET_UP, folder.path, ...program], {
    timeoutMs: 300_000,
  });

  assert.deepEqual(JSON.parse(must('look up a name', outcome)), {
    'node-1': true,
    'apiserver-1': true,
    'Compose node-1': true,
    'Compose apiserver-1': true,
    'Compose kubectl': true,
  });
});
