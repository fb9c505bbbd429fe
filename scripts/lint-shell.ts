/** Runs ShellCheck on every shell script of the project. Its settings are in `.shellcheckrc`. */
import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { hasCode } from '@kubelab/component-base/errors';
import { shellScripts } from './tidy/source-files.ts';

const ROOT = resolve(import.meta.dirname, '..');

const { status, error } = spawnSync('shellcheck', shellScripts(ROOT), { cwd: ROOT, stdio: 'inherit' });

if (hasCode(error, 'ENOENT')) {
  console.error(
    'The shell scripts were NOT checked, because ShellCheck is not installed. ' +
      'Install it with "apt install shellcheck" or "brew install shellcheck".',
  );
  process.exitCode = process.env.CI === 'true' ? 1 : 0;
} else if (error !== undefined) throw error;
else process.exitCode = status ?? 1;
