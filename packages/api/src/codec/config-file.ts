/** Reads the configuration files of components, with the same YAML dialect as API requests. */
import { attempt, errorMessage } from '@kubelab/component-base/errors';
import { decodeText, readText } from '@kubelab/component-base/text';
import { type Parsed, parseJson } from './json.ts';
import { parseYamlDocuments } from './yaml.ts';

interface ConfigOptions {
  /** Uses the last value of a duplicate key, as kubectl does in a kubeconfig, instead of throwing. */
  readonly allowsDuplicateKeys?: boolean;
  /**
   * For a file that upstream reads into a Go struct, where null and an empty string mean that a field is not
   * set. Such fields are removed, apart from the empty strings of the keys in `except`.
   */
  readonly dropsEmpty?: { readonly except?: readonly string[] };
}

/** Like `parseConfig`, but reads a file and names it in errors. */
export async function readConfigFile(file: string, options?: ConfigOptions): Promise<unknown> {
  const text = await readText(file);
  try {
    return parseConfig(text, options);
  } catch (cause) {
    throw new Error(`${file}: ${errorMessage(cause)}`, { cause });
  }
}

/**
 * Parses YAML or JSON. Empty documents are ignored, and an empty file is an empty mapping. A second document
 * or a duplicate key is an error, because one of the settings would have no effect.
 */
export function parseConfig(content: string | Uint8Array, options: ConfigOptions = {}): unknown {
  const [first, ...others] = parseDocuments(content);
  if (others.length > 0) throw new Error(`the file contains ${others.length + 1} documents; expected one`);
  if (first?.duplicates[0] !== undefined && options.allowsDuplicateKeys !== true)
    throw new Error(first.duplicates[0]);
  const value = first?.value ?? {};
  return options.dropsEmpty === undefined ? value : withoutEmpty(value, options.dropsEmpty.except);
}

/** Parses YAML or JSON into its documents, without the empty ones. */
export function parseDocuments(content: string | Uint8Array): Parsed[] {
  const text = typeof content === 'string' ? content : decodeText(content, 'the file');

  // Every component reads a kubeconfig in JSON at startup, and should not load the YAML library for that.
  const documents = attempt(() => [parseJson(text)]) ?? [...parseYamlDocuments(text)];
  return documents.filter(({ value }) => value !== null);
}

/**
 * How to read a kubeconfig. Its entries may have an empty name, and so may the value of a plugin's variable.
 */
export const AS_KUBECONFIG: ConfigOptions = {
  allowsDuplicateKeys: true,
  dropsEmpty: { except: ['name', 'cluster', 'user', 'current-context', 'value'] },
};

/** See `dropsEmpty`. */
export function withoutEmpty(value: unknown, except: readonly string[] = []): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutEmpty(item, except));
  if (typeof value !== 'object' || value === null) return value;
  const set = Object.entries(value).filter(
    ([key, item]) => item !== null && (item !== '' || except.includes(key)),
  );
  return Object.fromEntries(set.map(([key, item]) => [key, withoutEmpty(item, except)]));
}
