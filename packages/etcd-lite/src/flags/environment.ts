import type { FlagSpecs, Notice } from '@kubelab/component-base';
import { errorMessage } from '@kubelab/component-base/errors';
import { canonical, type Given } from './go-flags.ts';
import { ConfigError } from './config-error.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** Converts `data-dir` to `ETCD_DATA_DIR`. */
export function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
}

/**
 * Reads the flags in `ETCD_…` variables, as etcd's `SetFlagsFromEnv` does. An empty variable is ignored, an
 * unknown one causes a warning, and one whose flag is also set is rejected as ambiguous.
 * @throws ConfigError
 */
export function readEnvironment(
  specs: FlagSpecs,
  env: Environment,
  fromArgv: Given,
): { readonly given: Given; readonly notices: readonly Notice[] } {
  const given: Given = new Map();
  const notices: Notice[] = [];
  const used = new Set<string>(['ETCD_CONFIG_FILE']);
  for (const [name, spec] of Object.entries(specs)) {
    const variable = variableOf(name);
    const text = env[variable];
    if (text === undefined || text === '') continue;
    used.add(variable);
    if (fromArgv.has(name)) {
      throw new ConfigError(
        `conflicting environment variable "${variable}" is shadowed by corresponding command-line flag ` +
          '(either unset environment variable or disable flag)',
      );
    }
    try {
      given.set(name, canonical(name, spec, text));
    } catch (error) {
      throw new ConfigError(`invalid value "${text}" for ${variable}: ${errorMessage(error)}`);
    }
    notices.push({
      level: 'info',
      msg: 'recognized and used environment variable',
      fields: { 'variable-name': variable, 'variable-value': text },
    });
  }
  for (const [variable, text] of Object.entries(env)) {
    if (!variable.startsWith('ETCD_') || used.has(variable)) continue;
    const msg =
      variable === 'ETCD_VERSION'
        ? 'cannot set special environment variable'
        : 'unrecognized environment variable';
    notices.push({ level: 'warn', msg, fields: { 'environment-variable': `${variable}=${text}` } });
  }
  return { given, notices };
}
