import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { removeTreeSync } from '@kubelab/component-base/remove-tree';
import type { EngineAnswers } from '../drivers/docker/core/engine.ts';

const VARIABLES = [
  'PATH',
  'DOCKER_HOST',
  'DOCKER_SOCKET',
  'KUBELAB_ANY_ENGINE',
  'XDG_RUNTIME_DIR',
  'CONTAINER_HOST',
];

/**
 * Replaces PATH for the duration of the test, so that only these shell scripts are found. They may keep files
 * in the returned folder.
 */
export function onlyPrograms(t: TestContext, scripts: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-programs-'));
  for (const [name, script] of Object.entries(scripts))
    writeFileSync(join(folder, name), `#!/bin/sh\nPATH=/usr/bin:/bin\ncd '${folder}'\n${script}\n`, {
      mode: 0o755,
    });
  const before = { ...process.env };
  for (const name of VARIABLES) delete process.env[name];
  process.env.PATH = folder;
  t.after(() => {
    for (const name of VARIABLES) delete process.env[name];
    Object.assign(process.env, before);
    removeTreeSync(folder);
  });
  return folder;
}

/** Returns the script of a fake `docker` command that prints the given responses. */
export function dockerScript({ client, endpoint = '', version = '', info = '' }: EngineAnswers): string {
  const cases = Object.entries({ '--version': client, context: endpoint, version, info });
  return `case $1 in ${cases.map(([word, text]) => `${word}) echo '${text}';;`).join(' ')} esac`;
}
