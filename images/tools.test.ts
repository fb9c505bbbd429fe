import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const NOBODY = 65_534;
const skip = process.platform !== 'linux' && 'needs Linux';

test("Compose's shell has kubelab and helm for a user other than root", { skip }, () => {
  using folder = mkdtempDisposableSync('/tmp/kubelab-tools-');
  chmodSync(folder.path, 0o777);
  writeFileSync(join(folder.path, 'docker-compose.yml'), '');
  copyFileSync(join(import.meta.dirname, 'tools.sh'), join(folder.path, 'tools.sh'));

  const found = execFileSync('sh', ['tools.sh', 'shell', 'sh', '-c', 'command -v kubelab; command -v helm'], {
    cwd: folder.path,
    env: { PATH: '/usr/bin:/bin', TMPDIR: folder.path, KUBELAB_COMPOSE_FOLDER: folder.path },
    encoding: 'utf8',
    // As root, the script would change this machine's /usr/local and /etc.
    ...(process.getuid?.() === 0 && { uid: NOBODY, gid: NOBODY }),
  });
  assert.match(found, /\/bin\/kubelab\n.*\/bin\/helm\n$/);
});
