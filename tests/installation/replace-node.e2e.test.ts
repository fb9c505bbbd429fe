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
import { replaceNode } from '../../packages/lab/src/drivers/docker/replace-node.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, ownName } from '../support/lab.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const skip = (busybox === undefined && 'no static busybox is installed') || (await reserveEngine());

const FILL = `mkdir -p /data/folder /opt; echo data >/data/folder/note; chown -R 12:34 /data; chmod 2751 /data
  ln /data/folder/note /opt/hard; ln -s nowhere /soft; chmod 1777 /tmp; echo edited >>/etc/passwd
  echo line >"/tmp/a
b"; echo bytes >"$(printf '/tmp/\\351\\200')"; rm /www/index.html; ln -s /data /www/index.html`;
const DESCRIBE = `find /data /opt /soft /tmp /www /etc/passwd -exec stat -c '%n %F %a %u:%g' {} + | sort | od -c
  cat /tmp/* /opt/hard /etc/passwd`;

suite("replacing a node's container", { skip, timeout: 900_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-replace-'));
  const name = ownName('replace');
  const image = `localhost/${name}:1`;
  let stopEngine = () => Promise.resolve();
  let description = '';

  const create = async (as: string, ...options: string[]) =>
    void (await docker('create', `--name=${as}`, '--network=none', ...options, image, 'sleep', '900'));
  const inside = (script: string) => docker('exec', name, 'sh', '-ec', script);
  const containers = () => docker('ps', '--all', '--format={{.Names}} {{.ID}}', `--filter=name=${name}`);
  const replace = async (...options: string[]) => {
    await docker('stop', '-t', '0', name);
    await replaceNode(name, (as) => create(as, ...options));
  };
  const assertRefused = async (options: readonly string[], reason: RegExp) => {
    const listed = await containers();
    await assert.rejects(replace(...options), reason);
    assert.equal(await containers(), listed);
    await docker('start', name);
    assert.equal(await inside(DESCRIBE), description);
  };

  before(async () => {
    stopEngine = await startEngine();
    await writeTestImage(join(folder, 'image.tar'), busybox ?? '', { name: image });
    await docker('load', '--input', join(folder, 'image.tar'));
    await create(name);
    await docker('start', name);
    await inside(FILL);
    description = await inside(DESCRIBE);
  });
  after(async () => {
    await execute('docker', ['rm', '--force', name]);
    await execute('docker', ['volume', 'rm', name]);
    await execute('docker', ['rmi', image]);
    await stopEngine();
    await rm(folder, { recursive: true });
  });

  test('it is refused if a new mount would hide files, and nothing is written to the host', async () => {
    await mkdir(join(folder, 'host'));
    await assertRefused([`--volume=${folder}/host:/data`], /the new mount at \/data would hide/);
    assert.deepEqual(readdirSync(join(folder, 'host')), []);
  });

  test('it is undone if the new container does not start', () =>
    assertRefused(['--entrypoint=/missing'], /missing/));

  test('files move into a new volume, and are still the same after the next replacement', async () => {
    for (const _round of [1, 2]) {
      await replace(`--volume=${name}:/data`);
      assert.equal(await inside(DESCRIBE), description);
    }
  });
});
