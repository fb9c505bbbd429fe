import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execute, must } from './lab.ts';

/** The namespaces have no route out, and an empty `/run` hides the machine's engine. */
const SET_UP = `ip link set lo up
mount -t tmpfs tmpfs /run
mkdir "$0/etc" "$0/work"
mount -t overlay -o "lowerdir=/etc,upperdir=$0/etc,workdir=$0/work" overlay /etc
rm -f /etc/resolv.conf
echo 'nameserver 127.0.0.53' >/etc/resolv.conf
exec env -u DOCKER_HOST -u DOCKER_CONTEXT -u KUBELAB_TEST_IMAGES -u KUBELAB_TEST_LEFTOVERS DOCKER_CONFIG="$0" "$@" "$0"`;

/**
 * Runs a program as root with its own network and `/etc`, whose resolv.conf names 127.0.0.53. The program
 * gets a temporary folder as its argument. Returns its output, and throws if it fails.
 */
export async function runInOwnNetwork(program: string, timeoutMs: number): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-resolver-'));
  const namespaces = ['--net', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child'];
  const words = [...namespaces, 'sh', '-ec', SET_UP, folder.path, process.execPath, program];
  return must(program, await execute('unshare', words, { timeoutMs }));
}
