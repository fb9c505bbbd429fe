import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { terminalReporter } from '../terminal.ts';
import { downLab } from './down.ts';

test("down removes what an interrupted restore has unpacked, and not another lab's", async () => {
  using home = mkdtempDisposableSync(join(tmpdir(), 'kubelab-down-'));
  process.env.KUBELAB_HOME = home.path;
  for (const name of ['unpacked', 'unpacked-2'])
    mkdirSync(join(home.path, `.restore-${name}.q4Ff66/pki`), { recursive: true });

  await downLab({ name: 'unpacked' }, terminalReporter());

  assert.deepEqual(readdirSync(home.path), ['.restore-unpacked-2.q4Ff66']);
});
