import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { onlyPrograms } from '../../testing/programs.ts';
import { putEtcdFoldersBack, setEtcdFoldersAside } from './etcd-folders.ts';

const CHANGES = `C /var
C /var/lib
A /var/lib/etcd
A /var/lib/etcd-restored
A /var/lib/etcd-restored/member
A /var/lib/etcd-restored/member/snap
C /opt
A /opt/notes
A /opt/my backup
A /opt/my backup/etcd
A /opt/my backup/etcd/member`;
const COPIED = 'new:/opt old:/opt/my backup\nnew:/var/lib old:/var/lib/etcd-restored\n';

/**
 * Installs a fake `docker` command. `docker inspect` prints the container's name in place of its state, and `docker cp` prints the source
 * path in place of an archive.
 */
async function engine(t: TestContext) {
  const docker = `case "$1 $2" in
    inspect*) echo "$4" ;;
    "diff old" | "diff full") cat changes ;;
    "cp -") echo "$3 $(cat)" >>copied ;;
    "cp full:"*) echo 'no space left on device' >&2; exit 1 ;;
    cp*) echo "$2" ;;
  esac`;
  const folder = onlyPrograms(t, { docker });
  await symlink('/bin/sh', join(folder, 'sh'));
  await writeFile(join(folder, 'changes'), CHANGES);
  return { aside: join(folder, 'aside'), copied: () => readFile(join(folder, 'copied'), 'utf8') };
}

test('when a node container is recreated, only the folders with restored etcd data are copied to the new one', async (t) => {
  const { aside, copied } = await engine(t);
  await setEtcdFoldersAside('old', aside);
  await putEtcdFoldersBack('new', aside);
  assert.equal(await copied(), COPIED);
  await setEtcdFoldersAside('unchanged', aside);
  assert.ok(!existsSync(aside));
});

test("the copy of a node's etcd data is kept if a later copy fails or the new container never starts", async (t) => {
  const { aside, copied } = await engine(t);
  await setEtcdFoldersAside('old', aside);
  await assert.rejects(setEtcdFoldersAside('full', aside), /no space left/);
  await setEtcdFoldersAside('created', aside);
  await putEtcdFoldersBack('new', aside);
  assert.equal(await copied(), COPIED);
});
