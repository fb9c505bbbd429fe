import { yamlLibrary } from '@kubelab/api/server';
import { decodeText, withLineFeeds } from '@kubelab/component-base/text';

/** Parses a configuration file. The YAML parser is loaded on first use. */
export function parse(content: string | Uint8Array): unknown {
  const text = typeof content === 'string' ? content : decodeText(content, 'the file');
  return yamlLibrary().parse(withLineFeeds(text));
}
