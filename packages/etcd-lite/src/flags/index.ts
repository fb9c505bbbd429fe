import { readFileSync } from 'node:fs';
import {
  type Arguments,
  createLogger,
  type Logger,
  type LogLevel,
  type Surroundings,
} from '@kubelab/component-base';
import { decodeText } from '@kubelab/component-base/text';
import { ETCD_VERSION } from '../services/maintenance.ts';
import { TOOLS, toolsHelp } from '../tools/index.ts';
import type { EtcdFlags } from './check.ts';
import { readSettings, settingsHelp } from './settings.ts';

export { type EtcdFlags } from './check.ts';

export const SUMMARY = "A replicated key-value store that speaks etcd's v3 API.";

/**
 * Reads etcd's configuration (Go-style flags, `ETCD_…` variables, `--config-file`) and returns normalized
 * flags, or the help or version text.
 */
export async function readEtcdArguments(
  argv: readonly string[],
  env: Surroundings['env'],
): Promise<Arguments> {
  const readFile = (path: string) => decodeText(readFileSync(path), path);
  const settings = await readSettings({ argv, env, readFile });
  if (settings.kind === 'run') return settings;
  return settings.kind === 'version' ? versionText() : settingsHelp(`${SUMMARY}${toolsHelp(TOOLS)}`);
}

/** Creates the logger for `--log-level` and `--log-outputs`. */
export function loggerOf(flags: EtcdFlags): Logger {
  const outputs = flags['log-outputs'].map((output) => DESCRIPTORS[output] ?? output);
  return createLogger('etcd-lite', LEVELS.find((level) => level === flags['log-level']) ?? 'error', outputs);
}

const DESCRIPTORS: Readonly<Record<string, number>> = { default: 2, stderr: 2, stdout: 1 };
/** Any other `--log-level`, including those above `error` such as `fatal`, is treated as `error`. */
const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn'];

/** Returns the `--version` output. The first line uses etcd's format, because scripts parse it. */
function versionText(): string {
  return `etcd Version: ${ETCD_VERSION}\nServed by: kubelab etcd-lite\nNode Version: ${process.version}\n`;
}
