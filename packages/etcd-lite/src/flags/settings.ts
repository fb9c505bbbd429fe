import {
  errorMessage,
  type FlagSpecs,
  helpText,
  must,
  type Notice,
  parseFlags,
} from '@kubelab/component-base';
import { etcdFlags } from '../flags.ts';
import { ALIASES, acceptedFlags, REFUSED } from './accepted.ts';
import { checkFlags } from './check.ts';
import { readConfigFile } from './config-file.ts';
import { type Environment, readEnvironment } from './environment.ts';
import { type Given, readCommandLine } from './go-flags.ts';
import { ConfigError } from './config-error.ts';

/** The sources of the settings, as parameters so that tests can replace them. */
export interface Sources {
  readonly argv: readonly string[];
  readonly env: Environment;
  readonly readFile: (path: string) => string;
}

export type Settings =
  | { readonly kind: 'help' | 'version' }
  | {
      readonly kind: 'run';
      /** Normalized flags of the form `--name=value`, one for each setting. */
      readonly argv: readonly string[];
      readonly notices: readonly Notice[];
    };

const OWN: FlagSpecs = {
  'config-file': {
    type: 'string',
    description:
      'a YAML configuration file in etcd’s format; if set, all other flags and environment variables are ignored',
  },
  version: { type: 'boolean', description: 'print the version and exit' },
};
const REFUSED_SPECS: FlagSpecs = Object.fromEntries(
  Object.entries(REFUSED).map(([name, { type, why }]) => [name, { type, description: why }]),
);
const ETCD: FlagSpecs = etcdFlags;
const ALIAS_SPECS: FlagSpecs = Object.fromEntries(
  Object.entries(ALIASES).map(([alias, name]) => [alias, must(ETCD[name], name)]),
);
const ALL: FlagSpecs = { ...ETCD, ...OWN, ...acceptedFlags, ...ALIAS_SPECS, ...REFUSED_SPECS };

/**
 * Reads the settings as etcd does: from the configuration file if there is one, and otherwise from the
 * command line and `ETCD_…` variables. Derives defaults, such as `--initial-cluster` from the member name,
 * and checks that the settings are consistent. @throws UsageError for invalid flags, ConfigError for
 * inconsistent settings
 */
export async function readSettings({ argv, env, readFile }: Sources): Promise<Settings> {
  if (argv.some((word) => /^--?(h|help)$/.test(word))) return { kind: 'help' };
  const fromArgv = readCommandLine(ALL, argv);
  if (fromArgv.get('version') === 'true') return { kind: 'version' };

  const path = fromArgv.get('config-file') ?? env['ETCD_CONFIG_FILE'] ?? '';
  const { given, notices } = path === '' ? fromWords(fromArgv, env) : await fromFile(path, readFile);
  const all = [...notices];
  for (const [alias, name] of Object.entries(ALIASES)) {
    const text = given.get(alias);
    if (text !== undefined && given.delete(alias)) given.set(name, text);
  }
  for (const [name, text] of given) {
    const refused = REFUSED[name];
    if (refused !== undefined && text !== refused.harmless)
      throw new ConfigError(`--${name}=${text} is not supported: ${refused.why}`);
    const accepted = acceptedFlags[name];
    if (accepted !== undefined)
      all.push({
        level: 'warn',
        msg: 'flag has no effect',
        fields: { flag: name, why: accepted.description },
      });
    if (accepted !== undefined || refused !== undefined) given.delete(name);
  }
  const words = wordsOf(given);
  const flags = parseFlags(etcdFlags, { argv: words });
  checkFlags(flags);
  if (flags.name === 'default') {
    const msg = "it isn't recommended to use default name, please set a value for --name";
    all.push({ level: 'warn', msg, fields: { name: flags.name } });
  } else if (!given.has('initial-cluster')) {
    const urls = flags['initial-advertise-peer-urls'];
    words.push(`--initial-cluster=${urls.map((url) => `${flags.name}=${url}`).join(',')}`);
  }
  return { kind: 'run', argv: words, notices: all };
}

function fromWords(fromArgv: Given, env: Environment): { given: Given; notices: readonly Notice[] } {
  const { given: fromEnv, notices } = readEnvironment(ALL, env, fromArgv);
  const given = new Map([...fromEnv, ...fromArgv]);
  // If only `--listen-client-urls` is set, clear the default `--advertise-client-urls`. Otherwise the member
  // would advertise a port that it does not listen on.
  if (given.has('listen-client-urls') && !given.has('advertise-client-urls'))
    given.set('advertise-client-urls', '');
  return { given, notices };
}

async function fromFile(
  path: string,
  readFile: Sources['readFile'],
): Promise<{ given: Given; notices: readonly Notice[] }> {
  let text: string;
  try {
    text = readFile(path);
  } catch (error) {
    throw new ConfigError(`--config-file: ${errorMessage(error)}`);
  }
  const { given, notices } = await readConfigFile(ALL, path, text);
  const msg =
    'loaded server configuration, other configuration command line flags and environment variables will be ignored if provided';
  return { given, notices: [{ level: 'info', msg, fields: { path } }, ...notices] };
}

function wordsOf(given: Given): string[] {
  return [...given].filter(([name]) => !Object.hasOwn(OWN, name)).map(([name, text]) => `--${name}=${text}`);
}

/** Returns the `--help` output. */
export function settingsHelp(summary: string): string {
  const usage = 'kubelab etcd-lite [flags]\n       kubelab etcd-lite <tool> [flags]';
  const accepted = Object.keys(acceptedFlags).toSorted();
  return [
    helpText(usage, summary, { ...etcdFlags, ...OWN }),
    'Each flag can also be set with an environment variable: --data-dir is ETCD_DATA_DIR.',
    '',
    'etcd flags that are accepted but have no effect:',
    ...fold(accepted.map((name) => `--${name}`)),
    '',
  ].join('\n');
}

/** Wraps words into lines of at most 100 columns. */
function fold(words: readonly string[]): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const last = lines.at(-1);
    if (last === undefined || last.length + word.length + 1 > 100) lines.push(`  ${word}`);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines;
}
