import { readFileSync } from 'node:fs';
import { createLogger, type Logger, type LogLevel, UsageError, usageLine } from '@kubelab/component-base';
import { decodeText } from '@kubelab/component-base/text';
import { ETCD_VERSION } from '../services/maintenance.ts';
import { TOOLS, toolsHelp } from '../tools/index.ts';
import type { EtcdFlags } from './check.ts';
import type { Notice } from './notice.ts';
import { readSettings, settingsHelp } from './settings.ts';

export { type AutoCompaction, autoCompactionOf, type EtcdFlags } from './check.ts';

const SUMMARY = "A replicated key-value store that speaks etcd's v3 API.";

/**
 * The settings of this process as plain flags; undefined if no member is to run. In that case help, the version or an error was printed,
 * with etcd's exit codes (2: unknown flag or invalid value, 1: settings that do not fit together).
 */
export async function settingsOf(
  argv: readonly string[],
): Promise<{ readonly argv: readonly string[]; readonly notices: readonly Notice[] } | undefined> {
  try {
    const settings = await readSettings({
      argv,
      env: process.env,
      readFile: (path) => decodeText(readFileSync(path), path),
    });
    if (settings.kind === 'run') return settings;
    process.stdout.write(
      settings.kind === 'version' ? versionText() : settingsHelp(`${SUMMARY}${toolsHelp(TOOLS)}`),
    );
  } catch (error) {
    process.stderr.write(usageLine('etcd-lite', error));
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
  return undefined;
}

/** Makes the logger for `--log-level` and `--log-outputs`. */
export function loggerOf(flags: EtcdFlags): Logger {
  const outputs = flags['log-outputs'].map((output) => DESCRIPTORS[output] ?? output);
  return createLogger('etcd-lite', LEVELS[flags['log-level']] ?? 'error', outputs);
}

const DESCRIPTORS: Readonly<Record<string, number>> = { default: 2, stderr: 2, stdout: 1 };
/** zap's levels above error are treated as error. */
const LEVELS: Readonly<Record<string, LogLevel>> = {
  debug: 'debug',
  info: 'info',
  warn: 'warn',
  error: 'error',
};

/** The first line has etcd's format, because scripts read it. */
function versionText(): string {
  return `etcd Version: ${ETCD_VERSION}\nServed by: kubelab etcd-lite\nNode Version: ${process.version}\n`;
}
