/**
 * The parts of `kind create cluster` that differ from `up`: where the configuration comes from, and the
 * errors.
 */
import { readAtMost, UsageError } from '@kubelab/component-base';
import { decodeText, readText } from '@kubelab/component-base/text';
import type { LabFolder } from '@kubelab/lab';
import { EngineError, WrongDriverError } from '../core/up-errors.ts';
import { yamlValue } from '../yaml-file.ts';
import { findCluster } from './clusters.ts';
import { DEFAULT_CONFIG, DRIVER_VARIABLE, requireKindFormat } from './core/cluster-config.ts';

/**
 * Reads the file that `--config` names, and checks that it is in kind's format. `source` names the file in
 * messages.
 */
export async function readKindFile(path: string | undefined, bytesMax: number) {
  const source = path === '-' ? 'stdin' : path || 'the default configuration';
  const text = await configText(path, bytesMax);
  requireKindFormat(yamlValue(text, source), source);
  return { text, source };
}

/**
 * Rewrites the hints of driver errors to mention the environment variable, because kind has no `--driver`
 * flag.
 */
export function withKindHint(error: unknown): unknown {
  if (error instanceof WrongDriverError)
    return new UsageError(
      error.message.replace(/"--cni none" \((\w+)\)/, '$1'),
      `set ${DRIVER_VARIABLE} to ${error.drivers.join(' or ')}`,
    );
  if (!(error instanceof EngineError)) return error;
  const netns = process.platform === 'linux' ? 'netns (as root) or ' : '';
  return new UsageError(error.summary, `${error.fix}, or set ${DRIVER_VARIABLE} to ${netns}hollow`);
}

export async function requireNew(cluster: string, folder: LabFolder): Promise<void> {
  if ((await findCluster(cluster)) !== undefined)
    throw new Error(`node(s) already exist for a cluster with the name "${cluster}"`);
  if (await folder.isLab())
    throw new UsageError(
      `lab "${folder.name}" already exists, and was not created by "kind create cluster"`,
      'choose another --name',
    );
}

async function configText(path: string | undefined, bytesMax: number): Promise<string> {
  if (!path) return DEFAULT_CONFIG;
  if (path !== '-')
    return readText(path, bytesMax).catch((cause: NodeJS.ErrnoException) => {
      const reason = cause.code === 'ENOENT' ? `open ${path}: no such file or directory` : cause.message;
      throw new Error(`error reading file: ${reason}`, { cause });
    });
  // Read from process.stdin, because /dev/stdin cannot be opened if stdin is a socket.
  const bytes = await readAtMost(process.stdin, bytesMax);
  if (bytes === undefined)
    throw new Error(`the configuration on stdin is larger than ${bytesMax / 2 ** 20} MiB`);
  return decodeText(bytes, 'stdin');
}
