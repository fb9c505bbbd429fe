import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  test(`temporary folders are removed if ${signal} ends the command`, () => {
    using parent = mkdtempDisposableSync(join(tmpdir(), 'kubelab-end-'));
    const script = `import { writeFileSync } from 'node:fs';
      import { temporaryFolder } from ${JSON.stringify(import.meta.resolve('./removed-at-end.ts'))};
      for (const prefix of ['a-', 'b-']) writeFileSync((await temporaryFolder(prefix)).path + '/key', 'secret');
      process.kill(process.pid, '${signal}');
      setTimeout(() => {}, 30_000);`;

    const ended = spawnSync(process.execPath, ['--input-type=module', '-e', script], { cwd: parent.path });

    assert.equal(ended.signal, signal, ended.stderr.toString());
    assert.deepEqual(readdirSync(parent.path), []);
  });
