/** Validates the output file and size limit of a recording before any data is read. */
import { access, constants, mkdir, open, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { quantityValue } from '@kubelab/api/quantity';
import { errorMessage, expecting, UsageError } from '@kubelab/component-base';
import { RECORDING_HEAD } from '@kubelab/inspect/recording-file';
import { invalidValue } from '../core/flag-values.ts';

const BYTES_MIN = 500_000;
const BYTES_MAX = 200_000_000;
/**
 * Words that users may mistake for subcommands, if they assume that a recording has to be started and
 * stopped.
 */
const SUBCOMMANDS = /^(?:start|stop|begin|end|on|off|status|pause|resume)$/i;

/**
 * Parses a size into bytes. Accepts a Kubernetes quantity (`2M`, `2Mi`) or a common file size notation
 * (`2MB`, `2 MiB`, `500kb`).
 */
export function parseSize(text: string): number {
  const [, number, unit = '', binary = ''] = /^([\d.]+) ?(?:([kmg])(i?))?b?$/i.exec(text.trim()) ?? [];
  const prefix = binary === '' && /k/i.test(unit) ? 'k' : unit.toUpperCase() + binary.toLowerCase();
  const bytes = quantityValue(number === undefined ? text : number + prefix) ?? 0;
  if (bytes < BYTES_MIN || bytes > BYTES_MAX)
    throw invalidValue('max-size', text, 'use a size from 500kB to 200MB');
  return bytes;
}

/**
 * Throws a usage error unless `file` is a valid output path. Only an earlier recording or an empty file may
 * be overwritten.
 */
export async function requireOutputFile(file: string): Promise<void> {
  const found = await stat(file).catch(expecting('ENOENT', 'ENOTDIR'));
  if (file === '') throw new UsageError('the file name is empty', 'specify a file name, such as run.html');
  if (/(?:^|\/)\.{0,2}$/.test(file) || found?.isDirectory() === true)
    throw new UsageError(
      `"${file}" is a directory`,
      `specify a file name, such as ${join(file, 'run.html')}`,
    );
  if (found === undefined && SUBCOMMANDS.test(file))
    throw new UsageError(
      'there is nothing to start or stop: a lab always keeps its history, and "record" writes it to a file',
      'kubelab record run.html',
    );
  if (found !== undefined && !(found.isFile() && (found.size === 0 || (await isRecording(file)))))
    throw new UsageError(
      `"${file}" already exists and is not a recording`,
      'choose another file name, such as run.html',
    );
  try {
    await mkdir(dirname(file), { recursive: true });
    await access(dirname(file), constants.W_OK);
  } catch (cause) {
    throw new Error(`cannot write to the directory "${dirname(file)}": ${errorMessage(cause)}`, { cause });
  }
}

async function isRecording(file: string): Promise<boolean> {
  await using handle = await open(file);
  const { buffer } = await handle.read(Buffer.alloc(RECORDING_HEAD.length));
  return buffer.toString() === RECORDING_HEAD;
}
