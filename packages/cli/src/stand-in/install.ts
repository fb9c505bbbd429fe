import { lstat, mkdir, readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ifMissing, UsageError } from '@kubelab/component-base';
import { replaceFile } from '@kubelab/component-base/durable-files';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { findProgram } from '@kubelab/lab/processes';
import type { Reporter } from '../reporter.ts';

const LAUNCHER = fileURLToPath(new URL('../../../../kubelab', import.meta.url));
/** Marks a script that kubelab installed earlier. Only a file with this header may be replaced. */
const headerOf = (tool: string) =>
  `#!/bin/sh\n# Written by "kubelab ${tool} --install". Delete this file to uninstall.\n`;
const SCRIPT_BYTES_MAX = 1 << 16;

/** Writes a program with the tool's name that runs `kubelab <tool>`, and returns its path. */
export async function install(
  tool: 'kind' | 'minikube',
  directory: string,
  report: Reporter,
): Promise<string> {
  if (directory === '') throw new UsageError('--install needs a directory');
  const path = resolve(directory, tool);
  const found = await lstat(path).catch(ifMissing);
  const isOurs =
    found?.isFile() === true &&
    found.size < SCRIPT_BYTES_MAX &&
    (await readFile(path, 'utf8')).startsWith(headerOf(tool));
  if (found !== undefined && !isOurs)
    throw new UsageError(
      `${path} already exists and was not written by kubelab`,
      'choose another directory, and put it first in PATH',
    );
  await mkdir(directory, { recursive: true });
  // A shell may be reading the old script, so replace it atomically.
  await replaceFile(path, `${headerOf(tool)}exec ${shellQuote(LAUNCHER)} ${tool} "$@"\n`, { mode: 0o755 });
  const first = await findProgram(tool);
  const problem = first === undefined ? `${directory} is not in PATH` : `${first} comes first in PATH`;
  if (first === undefined || resolve(first) !== path)
    report.info(
      `${problem}. To use this program, run: export PATH=${shellQuote(resolve(directory))}:"$PATH"`,
    );
  return path;
}
