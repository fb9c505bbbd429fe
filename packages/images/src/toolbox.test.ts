import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { test } from 'node:test';
import { readArchive } from '@kubelab/lab/images/archive';
import { run } from '@kubelab/lab/run';
import { findProgram } from '@kubelab/lab/tools';
import { openToolbox, TOOLBOX_IMAGE } from './toolbox.ts';

const skip =
  process.platform === 'linux' && process.getuid?.() === 0 ? false : 'needs root on Linux for chroot';

test('on a machine without busybox the toolbox is a sound image, whose programs need nothing outside it', {
  skip,
}, async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-toolbox-'));
  t.after(() => rm(folder, { recursive: true }));
  const [archive, programs, root] = [
    join(folder, 'toolbox.tar'),
    join(folder, 'programs'),
    join(folder, 'root'),
  ];
  await Promise.all([mkdir(programs), mkdir(root)]);
  for (const name of ['ldd', 'sh', 'cat'])
    await symlink((await findProgram(name)) ?? '', join(programs, name));
  const { PATH } = process.env;
  process.env.PATH = programs;
  await writeFile(archive, await openToolbox().finally(() => (process.env.PATH = PATH)));

  const [image] = (await readArchive(archive, folder)).images;
  assert.deepEqual(image?.tags, [TOOLBOX_IMAGE]);
  await run(['tar', '-xf', archive, '-C', folder]);
  const text = await readFile(join(folder, `${image.id.replace('sha256:', '')}.json`), 'utf8');
  const { rootfs, config } = JSON.parse(text) as {
    rootfs: { diff_ids: string[] };
    config: { Env: string[] };
  };
  const hash = createHash('sha256');
  await pipeline(createReadStream(join(folder, 'layer.tar')), hash);
  assert.deepEqual(rootfs.diff_ids, [`sha256:${hash.digest('hex')}`]);

  await run(['tar', '-xf', join(folder, 'layer.tar'), '-C', root]);
  assert.ok(!existsSync(join(root, 'bin/busybox')));
  await writeFile(join(root, 'etc/hosts'), '127.0.0.7 counter\n');
  const script = `node -e 'dns.lookup("counter", (_, found) => console.log(process.version, found))' | cat`;
  const chroot = (await findProgram('chroot')) ?? '';
  const said = await run(['env', '-i', ...config.Env, chroot, root, 'sh', '-c', script]);
  assert.equal(said, `${process.version} 127.0.0.7\n`);
});
