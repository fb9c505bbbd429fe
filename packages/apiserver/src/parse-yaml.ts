import { yamlLibrary } from '@kubelab/api/server';

/** Parses a configuration file. The YAML parser is loaded on first use. */
export function parse(text: string): unknown {
  return yamlLibrary().parse(text);
}
