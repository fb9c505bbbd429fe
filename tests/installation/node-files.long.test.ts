// needs: engine
/**
 * Tests that the `docker` driver keeps a node's files whenever it replaces the node's container. The lab
 * starts as one of version 0.5.0.
 */
import assert from 'node:assert/strict';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { labPkiPlan } from '@kubelab/lab/folder';
import type { LabPlan } from '@kubelab/lab/plan';
import { ensureLabPki } from '@kubelab/pki';
import { checkChangedNode } from '../nodes/changed-node.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, ROOT, TestLab } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { commitMissing, extractCommit, WITHOUT_KEPT_FOLDERS } from './check-out.ts';
import { fillNode, pathWithFault, toolsOf } from './node-files.ts';

const SLOW = { timeoutMs: 1_200_000 };
const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await commitMissing(WITHOUT_KEPT_FOLDERS)) ||
  (await reserveEngine());

/** A program that has changed since the release, and one that has not. */
const [UPDATED, UNCHANGED] = ['/kubelab/packages/lab/src/drivers/netns/init.sh', '/usr/bin/zcat'];

/** Shell code for the `docker` wrapper below. */
const KILL = 'kill -KILL $PPID';
const KILL_AFTER = `"$docker" "$@"; ${KILL}`;

suite("a node's files with the docker driver", { skip, timeout: 3_600_000 }, () => {
  const lab = new TestLab('files');
  const node = `${lab.name}-node-1`;
  let stopEngine = () => Promise.resolve();
  let checkFiles = (): Promise<void> => assert.fail('the lab was not filled');

  const docker = async (...words: string[]) => must(words.join(' '), await execute('docker', words)).trim();
  const idOfNode = () => docker('inspect', '--format={{.Id}}', node);
  const containers = () => docker('ps', '--all', '--format={{.Names}}', `--filter=name=^${node}`);
  const onNode = (script: string) => lab.ok(['shell', 'node-1', '--', 'sh', '-ec', script]);

  /**
   * Runs kubelab with a `docker` wrapper that runs `action` instead of the first command that matches the
   * pattern.
   */
  async function withFault(words: readonly string[], pattern: string, action: string) {
    const PATH = await pathWithFault(join(lab.home, '.programs'), pattern, action);
    return lab.kubelab(words, { ...SLOW, env: { PATH } });
  }

  async function killAt(words: readonly string[], pattern: string, action: string): Promise<void> {
    const { code, stderr } = await withFault(words, pattern, action);
    assert.ok([-1, 137].includes(code), `kubelab was not killed at ${pattern}: exit ${code}\n${stderr}`);
  }

  before(async () => {
    stopEngine = await startEngine();
    const checkout = join(lab.home, '.release');
    await extractCommit(WITHOUT_KEPT_FOLDERS, checkout);
    const released = async (...words: string[]) => {
      const options = { ...SLOW, env: { KUBELAB_HOME: lab.home } };
      must(
        words.join(' '),
        await execute(join(checkout, 'kubelab'), [...words, '--name', lab.name], options),
      );
    };
    await released('up', '--driver=docker', '--light', '--nodes=1', '--timings=kubernetes');
    await writeTestImage(join(lab.home, 'web.tar'), busybox ?? '');
    await released('load', join(lab.home, 'web.tar'));

    checkFiles = await fillNode(toolsOf(lab), join(ROOT, 'NOTICE'));
    await onNode(`for file in ${UPDATED} ${UNCHANGED} /etc/passwd notes; do echo '# edited' >>$file; done`);
    await lab.ok(['stop']);
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  test('if the files cannot be read or written, the command fails and the old container stays', async () => {
    const id = await idOfNode();
    for (const [pattern, action, reason] of [
      ['diff*', 'echo I/O error >&2; false', 'I/O error'],
      ['export*', '"$docker" "$@" 2>/dev/null | head -c 50000000', ''],
      ['cp*', 'head -c 2000 >/dev/null; echo no space left on device >&2; false', 'no space left'],
    ] as const) {
      const { code, stderr } = await withFault(['start'], pattern, action);
      assert.equal(code, 1, stderr);
      assert.match(stderr, new RegExp(`cannot keep the files of ${node}, .*${reason}`));
      assert.deepEqual([await containers(), await idOfNode()], [node, id]);
    }
  });

  test('an update keeps them, even if it is killed at each of its steps', async () => {
    const id = await idOfNode();
    await killAt(['start'], `create*${node}_new*`, KILL_AFTER);
    await killAt(['start'], 'cp*', `head -c 30000 | "$docker" "$@"; ${KILL}`);
    await killAt(['start'], 'exec*-xpf*', `head -c 30000 | "$docker" "$@"; ${KILL}`);
    await killAt(['start'], `rename*${node}_old`, KILL);
    await killAt(['start'], `rename*${node}_old`, KILL_AFTER);
    assert.equal((await lab.status()).members.find(({ name }) => name === 'node-1')?.state, 'down');
    await killAt(['start'], `rename*${node}_new*`, KILL_AFTER);
    await lab.ok(['start'], SLOW);

    assert.notEqual(await idOfNode(), id);
    assert.equal(await containers(), node);
    await checkFiles();
  });

  test("the new image's programs replace the old ones, and other edits stay", async () => {
    assert.equal(await onNode(`cat ${UPDATED}`), await readFile(UPDATED.replace('/kubelab', ROOT), 'utf8'));
    assert.equal(await onNode(`tail -n 1 /var/backups/kubelab${UPDATED}`), '# edited\n');
    assert.equal(await onNode(`tail -q -n 1 ${UNCHANGED} /etc/passwd notes`), '# edited\n'.repeat(3));
  });

  test('a changed setting keeps them, and those written after a kill that left the old container behind', async () => {
    const id = await idOfNode();
    await killAt(['up', '--proxy-mode=iptables'], `rm*${node}_old`, KILL);
    await onNode('echo later >/later');
    await lab.ok(['up'], SLOW);

    assert.notEqual(await idOfNode(), id);
    assert.equal(await containers(), node);
    assert.equal(await onNode('cat /later'), 'later\n');
    await checkFiles();
  });

  test('new ports, mounts and labels keep them', async () => {
    await checkChangedNode(lab);
    await checkFiles();
  });

  test("a renewal of the certificates keeps them, and so does a start after the lab's network was removed", async () => {
    await lab.ok(['stop']);
    for (const file of await readdir(lab.folder, { recursive: true }))
      if (/(?<!ca)\.crt$/.test(file)) await rm(join(lab.folder, file));
    const { plan } = JSON.parse(await readFile(join(lab.folder, 'lab.json'), 'utf8')) as { plan: LabPlan };
    await ensureLabPki(lab.folder, labPkiPlan(plan), Date.now() - 300 * 86_400_000);
    await docker('network', 'rm', `kubelab-${lab.name}`);

    const { code, stderr } = await lab.kubelab(['start'], SLOW);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /Renewed the lab's certificates/);
    await checkFiles();
  });

  test('the usual folders outlast a container that "docker system prune" would remove', async () => {
    const read = () => onNode('cat /mnt/data/*/note /data/*/note /etc/kubernetes/manifests/static.json');
    const text = await read();
    await lab.ok(['stop']);
    await docker('rm', node);
    await lab.ok(['start'], SLOW);
    assert.equal(await read(), text);
  });

  test('down removes all volumes', async () => {
    await lab.ok(['down']);
    assert.equal(await docker('volume', 'ls', '--quiet', `--filter=name=${lab.name}`), '');
  });
});
