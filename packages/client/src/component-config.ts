/** Reads a component's `--config` file in Kubernetes' configuration format, as YAML or JSON. */
import { parseConfig } from '@kubelab/api/config-file';
import { mergePatch } from '@kubelab/api/merge-patch';
import type { ConfigFile, FlagSpecs } from '@kubelab/component-base';

type Fields = Readonly<Record<string, unknown>>;

export interface ConfigKind {
  readonly kind: string;
  readonly flags: FlagSpecs;
  /**
   * Maps field paths, such as `clientConnection.kubeconfig`, to flag names. Only needed if the flag's name
   * cannot be derived from the field's name.
   */
  readonly renamed: Readonly<Record<string, string>>;
  /**
   * Functions that convert a field's value to a flag value (a string or a list). By default, a map becomes a
   * list of `key=value` items.
   */
  readonly converted?: Readonly<Record<string, (value: never) => unknown>>;
  /**
   * Fields that support only one value. They are reported as ignored only if the file sets a different one.
   */
  readonly fixed?: Fields;
  /** Throws if the configuration has an unsupported setting that cannot safely be ignored. */
  readonly check?: (config: Fields) => void;
}

/**
 * Returns a parser for a component's configuration file. In a file without a `kind`, the keys are flag names.
 * In a file with a `kind`, only the fields that correspond to flags are read. A drop-in file is a JSON merge
 * patch for the fields of `base`.
 */
export function configReader({
  kind,
  flags,
  renamed,
  converted = {},
  fixed = {},
  check,
}: ConfigKind): (text: string, base?: ConfigFile) => ConfigFile {
  return (text, base) => {
    const own = parsed(text);
    if (own['kind'] === undefined && base === undefined) return { values: own, ignored: [], flagValues: own };
    if (own['kind'] !== kind)
      throw new Error(`its kind is ${JSON.stringify(own['kind']) ?? 'missing'}, not ${kind}`);
    const config = mergePatch(base?.fields ?? {}, own);
    check?.(config);
    // A file of flag names has no fields to merge with, so drop-in files override its values.
    const values: Record<string, unknown> = { ...base?.flagValues };
    const ignored: string[] = [];
    const keys: Record<string, string> = {};
    const take = (path: string, value: unknown): void => {
      const flag = renamed[path] ?? path.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '-').toLowerCase();
      const convert = converted[flag];
      if (value === null || (convert === undefined && isUnset(value))) return;
      keys[flag] = path;
      if (Object.hasOwn(flags, flag))
        values[flag] = convert === undefined ? wordsOf(value) : convert(value as never);
      else if (isMap(value))
        for (const [field, inner] of Object.entries(value)) take(`${path}.${field}`, inner);
      else if (value !== fixed[path]) ignored.push(path);
    };
    for (const [field, value] of Object.entries(config))
      if (field !== 'kind' && field !== 'apiVersion') take(field, value);
    return { values, ignored, keys, fields: config, flagValues: base?.flagValues };
  };
}

function parsed(text: string): Fields {
  const config = parseConfig(text);
  if (!isMap(config)) throw new Error('it must be a map of fields');
  return config;
}

/**
 * Reports whether a field holds a zero value, which kubeadm writes for each field that should keep its
 * default.
 */
function isUnset(value: unknown): boolean {
  return value === '' || value === 0 || value === '0s';
}

function isMap(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function wordsOf(value: unknown): unknown {
  return isMap(value) ? Object.entries(value).map(([key, inner]) => `${key}=${String(inner)}`) : value;
}
