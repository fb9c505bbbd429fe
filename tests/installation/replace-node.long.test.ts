// needs: engine
/**
 * Tests the replacement of a node's container with a small image. `node-files.long.test.ts` uses a whole lab.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync } from 'node:fs';
import { mkdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { docker } from '../../packages/lab/src/drivers/docker/engine.ts';
import { KEPT_FOLDERS, keptVolumeName } from '../../packages/lab/src/drivers/docker/kept-folders.ts';
import { replaceNode, settleReplacements } from '../../packages/lab/src/drivers/docker/replace-node.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, ownName } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { breakDocker, IMAGE_FILES } from './node-files.ts';

const busybox = findBusybox();
const skip = (busybox === undefined && 'no static busybox is installed') || (await reserveEngine());

const FILL = `mkdir -p /data/folder /opt; echo data >/data/folder/note; chown -R 12:34 /data; chmod 2751 /data
  ln /data/folder/note /opt/hard; ln -s nowhere /soft; chmod 1777 /tmp; echo edited >>/etc/passwd
  echo line >"/tmp/a
b"; echo bytes >"$(printf '/tmp/\\351\\200')"; rm /www/index.html; ln -s /data /www/index.html
  mkdir -p /var/lib/shop /home/ada; seq 300000 >/var/lib/shop/db; chown -R 56:78 /var/lib/shop /home/ada
  chmod 4750 /var/lib/shop/db; ln /var/lib/shop/db /var/lib/shop/same; ln /data/folder/note /root/one
  ln /data/folder/note "$(printf '/root/\\351')"; echo edited >>/root/.profile; echo ada >/home/ada/a
  mkfifo /var/pipe; rm -r /var/cache /var/mail; ln -s /tmp /var/cache`;
const DESCRIBE = `find /data /home /opt/hard /root /soft /tmp /var /www /etc/passwd \\
    -exec stat -c '%n %F %a %u:%g' {} + | sort | cat -v
  cat /tmp/* /opt/hard /etc/passwd /root/* /root/.profile /home/*/a; md5sum /var/lib/shop/*`;

suite("replacing a node's container", { skip, timeout: 900_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-replace-'));
  const name = ownName('replace');
  const image = `localhost/${name}:1`;
  const volumes = KEPT_FOLDERS.map((path) => keptVolumeName(name, path));
  const kept = KEPT_FOLDERS.map((path) => `--volume=${keptVolumeName(name, path)}:${path}`);
  let stopEngine = () => Promise.resolve();
  let description = '';

  const create = async (as: string, ...options: string[]) =>
    void (await docker(
      'create',
      `--name=${as}`,
      '--network=none',
      '--stop-signal=KILL',
      ...options,
      image,
      'sleep',
      '900',
    ));
  const inside = (script: string) => docker('exec', name, 'sh', '-ec', script);
  const objects = async () => [
    await docker('ps', '--all', '--format={{.Names}} {{.ID}}', `--filter=name=${name}`),
    await docker('volume', 'ls', '--quiet', `--filter=name=${name}`),
  ];
  const replace = async (...options: string[]) => {
    await docker('stop', '-t', '0', name);
    await replaceNode(name, (as) => create(as, ...options));
  };
  /** Leaves what a replacement has when it is killed before it copies the files. */
  const abandonAttempt = () =>
    assert.rejects(
      replaceNode(name, async (as) => {
        const isLabelled = (await docker('volume', 'ls', '--quiet', `--filter=name=${name}`)).trim() !== '';
        await create(as, ...kept);
        if (isLabelled) throw new Error('killed');
      }),
      /killed/,
    );
  const assertRefused = async (options: readonly string[], reason: RegExp) => {
    const listed = await objects();
    await assert.rejects(replace(...options), reason);
    assert.deepEqual(await objects(), listed);
    await docker('start', name);
    assert.equal(await inside(DESCRIBE), description);
  };

  before(async () => {
    stopEngine = await startEngine();
    await writeTestImage(join(folder, 'image.tar'), busybox ?? '', { name: image, files: IMAGE_FILES });
    await docker('load', '--input', join(folder, 'image.tar'));
    await create(name);
    await docker('start', name);
    await inside(FILL);
    description = await inside(DESCRIBE);
  });
  after(async () => {
    await execute('docker', ['rm', '--force', name]);
    await execute('docker', ['volume', 'rm', '--force', ...volumes]);
    await execute('docker', ['rmi', image]);
    await stopEngine();
    await rm(folder, { recursive: true });
  });

  test('it is refused if a new mount would hide files, and nothing is written to the host', async () => {
    await mkdir(join(folder, 'host'));
    await assertRefused(
      [`--volume=${folder}/host:/data`],
      /the new mount at \/data would hide .*change the mount$/,
    );
    assert.deepEqual(readdirSync(join(folder, 'host')), []);
  });

  test('it is undone if the new container does not start', () =>
    assertRefused([...kept, '--entrypoint=/missing'], /missing/));

  test('it is refused if a copy is missing or differs, although the engine reported no error', async () => {
    for (const [pattern, action, reason] of [
      ['cp*', 'cat >/dev/null', /the copy of \/\S+ (is missing|differs)/],
      ['exec*-xpf*', 'cat >/dev/null', /the copy of \/\S+ (is missing|differs)/],
      ['exec*-xpf*', 'LC_ALL=C sed s/^299999$/299990/ | "$docker" "$@"', /\/var\/lib\/shop\/\w+ differs/],
    ] as const) {
      using _fault = await breakDocker(folder, pattern, action);
      await assertRefused(kept, reason);
    }
  });

  test('what a killed command has left is removed, with its new volumes', async () => {
    const listed = await objects();
    const left = [`${name}_new`, `${name}_new_files`, `${name}_old`];
    await abandonAttempt();
    await create(`${name}_new_files`, ...kept);
    await docker('start', `${name}_new_files`);
    await docker('rename', name, `${name}_old`);

    await settleReplacements(left);
    assert.deepEqual(await objects(), listed);
  });

  test('files move into new volumes, and are still the same after the next replacement', async () => {
    // An attempt that was killed while it cleaned up has left its volumes behind.
    await abandonAttempt();
    await docker('start', `${name}_new`);
    await docker('exec', `${name}_new`, 'touch', '/data/journal', '/var/journal');
    await docker('rm', '--force', `${name}_new`);

    for (const _round of [1, 2]) {
      await replace(...kept);
      assert.equal(await inside(DESCRIBE), description);
    }
  });

  test('a failed attempt keeps the volumes that a mount hides or that an earlier container filled', async () => {
    const fail = () => assert.rejects(replace(...kept, '--entrypoint=/missing'), /missing/);
    await replace(...kept.filter((each) => !each.endsWith(':/data')), `--volume=${folder}/host:/data`);
    await fail();
    await replace(...kept);
    assert.equal(await inside(DESCRIBE), description);

    // Version 0.5.0 replaces the container with one that has no volumes.
    await docker('rm', '--force', name);
    await create(name);
    // Before Docker 23, a later change makes a volume look newer than the container.
    await docker('run', '--rm', '--network=none', ...kept, image, 'touch', '/data/later');
    await fail();
    await replace(...kept);
    assert.equal(await inside('cat /data/folder/note /home/ada/a'), 'data\nada\n');
  });
});
