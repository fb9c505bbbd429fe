import { readText, withLineFeeds } from '@kubelab/component-base/text';

/** Reads a configuration file: YAML or JSON, in UTF-8 or UTF-16, with or without a byte-order mark. */
export async function readConfigFile(file: string): Promise<unknown> {
  const text = await readText(file);
  try {
    return await parseConfig(text);
  } catch (error) {
    if (error instanceof Error) error.message = `${file}: ${error.message}`;
    throw error;
  }
}

/**
 * Parses YAML or JSON that contains one document. Additional empty documents are ignored. The YAML parser is not loaded if the text is
 * JSON.
 */
export async function parseConfig(text: string): Promise<unknown> {
  const content = text.startsWith('\uFEFF') ? text.slice(1) : text;
  if (content.trimStart().startsWith('{')) return JSON.parse(content) as unknown;
  const { parseAllDocuments } = await import('yaml');
  // Like kubectl, use the last value of a duplicate key.
  const documents = parseAllDocuments(withLineFeeds(content), { uniqueKeys: false }) as {
    toJS(): unknown;
    errors: Error[];
  }[];
  const failed = documents.flatMap(({ errors }) => errors)[0];
  if (failed !== undefined) throw failed;
  const values = documents.map((document) => document.toJS()).filter((value) => value !== null);
  if (values.length > 1) throw new Error(`contains ${values.length} documents; one is expected`);
  return values[0] ?? {};
}
