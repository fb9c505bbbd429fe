import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { mountsWithin, removeTree, removeTreeSync } from './remove-tree.ts';

const canMount = process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'true']).status === 0;
const skip = !canMount && 'mounting needs root on Linux';

function folders() {
  const root = fs.mkdtempDisposableSync(join(tmpdir(), 'remove-tree-'));
  const at = (path: string) => join(root.path, path);
  for (const path of ['tree/a b', 'user/data']) fs.mkdirSync(at(path), { recursive: true });
  fs.symlinkSync(at('user'), at('tree/link'));
  fs.symlinkSync(root.path, at('alias'));
  return { ...root, at };
}

test('removeTree deletes folders that are nested beyond the limit for a path', async () => {
  using root = folders();
  const script = 'for _ in $(seq 21); do mkdir $(printf %0200d 0); cd -P 0*; done';
  execFileSync('bash', ['-ec', script], { cwd: root.at('tree'), stdio: 'ignore' });

  await removeTree(root.at('tree'));
  assert.deepEqual(fs.readdirSync(root.path), ['alias', 'user']);
});

const removals: ((path: string) => Promise<void> | void)[] = [removeTree, removeTreeSync];
for (const remove of removals) {
  test(`${remove.name} does not follow symlinks, and accepts a missing path`, async () => {
    using root = folders();
    for (const path of ['alias', 'tree', 'tree']) await remove(root.at(path));
    assert.deepEqual(fs.readdirSync(root.path, { recursive: true }), ['user', 'user/data']);
  });

  for (const platform of ['linux', 'darwin'])
    test(`${remove.name} deletes nothing if it finds a mount in the way that it does on ${platform}`, {
      skip,
    }, async () => {
      using root = folders();
      const point = root.at('tree/a b');
      execFileSync('mount', [
        ...(platform === 'linux' ? ['--bind'] : ['-t', 'tmpfs']),
        root.at('user'),
        point,
      ]);
      Object.defineProperty(process, 'platform', { value: platform });
      try {
        fs.writeFileSync(join(point, 'file'), 'kept');
        for (const path of ['tree', 'tree/', 'tree/a b', 'alias/tree'])
          await assert.rejects(async () => remove(root.at(path)), {
            code: 'EBUSY',
            message: /a b is a mount point/,
          });
        assert.equal(fs.readFileSync(join(point, 'file'), 'utf8'), 'kept');
        assert.deepEqual(fs.readdirSync(root.at('tree')), ['a b', 'link']);
      } finally {
        Object.defineProperty(process, 'platform', { value: 'linux' });
        execFileSync('umount', [point]);
      }
    });
}

test('mountsWithin decodes paths, and leaves out parents and similar names', () => {
  const lines = ['/', '/opt', '/opt/cni', '/opt/cni2', '/opt/cni/a\\040b'].map(
    (path) => `21 20 8:1 /x ${path} rw - ext4 /dev/a rw\n`,
  );
  assert.deepEqual(mountsWithin(lines.join(''), '/opt/cni'), ['/opt/cni', '/opt/cni/a b']);
});
