import { yamlLibrary } from '@kubelab/api/server';

/** Parses a file of configuration. The parser is only loaded by servers that have one. */
export function parse(text: string): unknown {
  return yamlLibrary().parse(text);
}
