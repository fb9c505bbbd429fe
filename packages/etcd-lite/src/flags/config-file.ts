import type { FlagSpec, FlagSpecs, Notice } from '@kubelab/component-base';
import { errorMessage } from '@kubelab/component-base/errors';
import { canonical, type Given } from './go-flags.ts';
import { ConfigError } from './config-error.ts';

/** The sections of the file, with the flag for each of their keys. */
const SECTIONS: Readonly<
  Record<string, { readonly prefix: string; readonly names: Record<string, string> }>
> = {
  'client-transport-security': {
    prefix: '',
    names: {
      'allowed-hostname': 'client-cert-allowed-hostname',
      'allowed-hostnames': 'client-cert-allowed-hostname',
    },
  },
  'peer-transport-security': {
    prefix: 'peer-',
    names: {
      'allowed-cn': 'peer-cert-allowed-cn',
      'allowed-cns': 'peer-cert-allowed-cn',
      'allowed-hostname': 'peer-cert-allowed-hostname',
      'allowed-hostnames': 'peer-cert-allowed-hostname',
    },
  },
};

/**
 * Reads etcd's YAML configuration file. Its keys are flag names, and the TLS settings are in two nested
 * sections. A duration is a number of nanoseconds (Go's JSON form). etcd-lite also accepts a duration with a
 * unit, as on the command line. @throws ConfigError
 */
export async function readConfigFile(
  specs: FlagSpecs,
  path: string,
  text: string,
): Promise<{ readonly given: Given; readonly notices: readonly Notice[] }> {
  // Load the parser on demand, because most members have no configuration file.
  const { parseConfig } = await import('@kubelab/api/config-file');
  let content: unknown;
  try {
    content = parseConfig(text);
  } catch (error) {
    throw new ConfigError(`${path}: ${errorMessage(error)}`);
  }
  if (content === null || typeof content !== 'object' || Array.isArray(content))
    throw new ConfigError(`${path}: expected a mapping of keys to values`);
  const given: Given = new Map();
  const notices: Notice[] = [];
  for (const [key, value] of flatten(path, content)) {
    if (value === null || value === '') continue;
    const spec = Object.hasOwn(specs, key) ? specs[key] : undefined;
    if (spec === undefined) {
      notices.push({ level: 'warn', msg: 'unknown key in the configuration file', fields: { path, key } });
      continue;
    }
    try {
      given.set(key, canonical(key, spec, textOf(spec, value)));
    } catch (error) {
      throw new ConfigError(`${path}: ${key}: ${errorMessage(error)}`);
    }
  }
  return { given, notices };
}

function* flatten(path: string, content: object): Generator<[string, unknown]> {
  for (const [key, value] of Object.entries(content)) {
    const section = Object.hasOwn(SECTIONS, key) ? SECTIONS[key] : undefined;
    if (section === undefined) {
      yield [key, value];
      continue;
    }
    if (value === null) continue;
    if (typeof value !== 'object' || Array.isArray(value)) throw new ConfigError(`${path}: invalid ${key}`);
    for (const [name, inner] of Object.entries(value))
      yield [section.names[name] ?? `${section.prefix}${name}`, inner];
  }
}

/**
 * Converts a value from the configuration file to flag text. @throws Error if the value does not have the
 * flag's type
 */
function textOf(spec: FlagSpec, value: unknown): string {
  if (Array.isArray(value)) {
    if (spec.type !== 'list') throw new Error('must not be a list');
    return value.map((each) => String(each)).join(',');
  }
  if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'boolean')
    throw new Error('must be a string, a number or a boolean');
  if (spec.type === 'duration' && typeof value === 'number') return `${value}ns`;
  if (spec.type === 'number' && typeof value !== 'number') throw new Error('must be a number');
  if (spec.type === 'boolean' && typeof value !== 'boolean') throw new Error('must be true or false');
  return String(value);
}
