import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

/**
 * Replaces programs that need privileges with shell scripts, until the test ends. A script can keep its state
 * in files named `$0.*`. Returns a function that lists the command lines that have run.
 */
export function fakePrograms(t: TestContext, scripts: Readonly<Record<string, string>>): () => string[] {
  const folder = mkdtempSync(join(tmpdir(), 'programs-'));
  const log = join(folder, 'log');
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\necho "${name} $*" >>'${log}'\n${script}\n`, {
      mode: 0o755,
    });

  const path = process.env.PATH;
  process.env.PATH = `${folder}:${path}`;
  t.after(() => {
    process.env.PATH = path;
    rmSync(folder, { recursive: true });
  });
  return () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []);
}
