// needs: engine
/**
 * Tests the recovery of the files that version 0.6.0 hid below a node's volumes. On podman, which must be 5.4
 * or later, that version's own code hides them. On Docker, the container unmounts the volumes to write them.
 */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, suite, test, type TestContext } from 'node:test';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { docker } from '../../packages/lab/src/drivers/docker/engine.ts';
import { KEPT_FOLDERS, keptVolumeName } from '../../packages/lab/src/drivers/docker/kept-folders.ts';
import { replaceNode } from '../../packages/lab/src/drivers/docker/replace-node.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, ownName, ROOT } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { commitMissing, extractCommit, HIDING_FILES } from './check-out.ts';
import { breakDocker, IMAGE_FILES } from './node-files.ts';

const busybox = findBusybox();
const skip =
  (busybox === undefined && 'no static busybox is installed') ||
  (await commitMissing(HIDING_FILES)) ||
  (await reserveEngine());

const FILL = `mkdir -p /var/lib/shop/wal /var/lib/blog /var/empty /home/ada /data; cd /var/lib
  seq 100000 >shop/db; ln shop/db shop/wal/1; chown -R 56:78 shop /var/empty; chmod 750 shop
  echo old >blog/db; echo old >blog/journal; echo a >/root/a; echo a >/home/ada/a; echo mine >>/root/.profile
  echo old >/data/kept; echo old >/data/deleted`;
const DESCRIBE = `find /var/lib/shop /var/empty /home /root/a -exec stat -c '%n %F %a %u:%g' {} + | sort
  stat -c '%h %Y' /var/lib/shop/db; md5sum /var/lib/shop/db /root/a /home/ada/a`;

suite('files that version 0.6.0 hid', { skip, timeout: 900_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-hidden-'));
  const name = ownName('hidden');
  const image = `localhost/${name}:1`;
  const kept = KEPT_FOLDERS.map((path) => `--volume=${keptVolumeName(name, path)}:${path}`);
  let stopEngine = () => Promise.resolve();

  const inside = (script: string) => docker('exec', name, 'sh', '-ec', script);
  const create = async (as: string, volumes = kept) => {
    const options = [
      '--network=none',
      '--stop-signal=KILL',
      '--cap-add=SYS_ADMIN',
      '--security-opt=apparmor=unconfined',
    ];
    await docker('create', `--name=${as}`, ...options, ...volumes, image, 'sleep', '900');
  };

  /** Returns what the replacement has printed. */
  async function replace(t: TestContext): Promise<string> {
    await docker('stop', name);
    const write = t.mock.method(process.stderr, 'write', () => true);
    await replaceNode(name, create).finally(() => write.mock.restore());
    return write.mock.calls.map((call) => call.arguments[0]).join('');
  }

  /** Returns the description of the files before they were hidden. */
  async function createNodeWithHiddenFiles(): Promise<string> {
    const isPodman = /podman/i.test(await docker('version'));
    await create(name, isPodman ? [] : kept);
    await docker('start', name);
    await inside(
      isPodman
        ? FILL
        : `echo old >/data/kept; echo old >/data/deleted; umount ${KEPT_FOLDERS.join(' ')}; ${FILL}`,
    );
    const description = await inside(DESCRIBE);

    await docker('stop', name);
    if (isPodman) {
      const released = await import(join(folder, 'packages/lab/src/drivers/docker/replace-node.ts'));
      await released.replaceNode(name, create);
    } else await docker('start', name);
    assert.equal(
      await inside('ls /var/lib /home /data'),
      '/data:\ndeleted\nkept\n\n/home:\nnode\n\n/var/lib:\ndpkg\n',
    );
    return description;
  }

  before(async () => {
    stopEngine = await startEngine();
    await extractCommit(HIDING_FILES, folder);
    await symlink(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
    await writeTestImage(join(folder, 'image.tar'), busybox ?? '', { name: image, files: IMAGE_FILES });
    await docker('load', '--input', join(folder, 'image.tar'));
  });
  afterEach(async () => {
    await execute('docker', ['rm', '--force', name]);
    await execute('docker', ['volume', 'rm', ...KEPT_FOLDERS.map((path) => keptVolumeName(name, path))]);
  });
  after(async () => {
    await execute('docker', ['rmi', image]);
    await stopEngine();
    await removeTree(folder);
  });

  test('they go back to free paths, and are put aside where something is newer or was deleted', async (t) => {
    const description = await createNodeWithHiddenFiles();
    await inside('mkdir /var/lib/shop /var/lib/blog; echo new >/var/lib/blog/db; rm /data/deleted');

    const printed = await replace(t);
    assert.equal(await inside(DESCRIBE), description);
    assert.equal(
      await inside('ls /var/lib/blog; cat /var/lib/blog/db /root/.profile'),
      'db\nnew\nroot/.profile\n',
    );
    assert.equal(await inside('ls /data'), 'kept\nkubelab-recovered\n');
    assert.deepEqual((await inside('grep -r . /*/kubelab-recovered | sort')).trim().split('\n'), [
      '/data/kubelab-recovered/data/deleted:old',
      '/root/kubelab-recovered/root/.profile:mine',
      '/root/kubelab-recovered/root/.profile:root/.profile',
      '/var/kubelab-recovered/var/lib/blog/db:old',
      '/var/kubelab-recovered/var/lib/blog/journal:old',
    ]);
    assert.match(printed, /recovered \/var\/empty, \/var\/lib\/shop, which/);
    assert.match(
      printed,
      /warning: .* copies of \/var\/lib\/blog\. They are now in \/var\/kubelab-recovered/,
    );

    await inside('rm /root/a');
    assert.equal(await replace(t), '');
    assert.doesNotMatch(await inside('ls /root'), /^a$/m);
  });

  test('if the recovery fails, the old container stays, and the next attempt completes it', async (t) => {
    const description = await createNodeWithHiddenFiles();
    const id = await docker('inspect', '--format={{.Id}}', name);
    {
      using _fault = await breakDocker(
        folder,
        'exec*/var/kubelab-recovered?-xpf*',
        'head -c 99999 | "$docker" "$@"',
      );
      await assert.rejects(replace(t), /cannot keep the files/);
    }
    assert.equal(await docker('inspect', '--format={{.Id}}', name), id);
    await docker('start', name);
    assert.equal(await inside('find /var -name db'), '');

    await replace(t);
    assert.equal(await inside(DESCRIBE), description);
    assert.equal(await inside('ls /var'), 'cache\nempty\nlib\nmail\n');
  });
});
