/** Decodes the text of a request body. */
import { textEncodingOf } from '@kubelab/component-base/text';
import { DecodeError } from '../schema/decode-error.ts';

/**
 * Decodes YAML in UTF-8 or UTF-16, with or without a byte-order mark. Text in any other encoding is rejected, because it would be stored
 * garbled if it were read as UTF-8. Throws DecodeError.
 */
export function decodeYamlText(body: Uint8Array): string {
  const encoding = textEncodingOf(body);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(body);
  } catch {
    // The decoder's error does not say where the invalid bytes are.
    const line = lineOfError(body, encoding);
    throw new DecodeError(
      `error converting YAML to JSON: yaml: line ${line}: the text is not ${encoding.toUpperCase()}`,
    );
  }
}

/**
 * Returns the line number of the first invalid byte sequence. TextDecoder does not report the position, so this looks for the first
 * replacement character (U+FFFD).
 */
function lineOfError(body: Uint8Array, encoding: string): number {
  const text = new TextDecoder(encoding).decode(body);
  return text.slice(0, Math.max(0, text.indexOf('\ufffd'))).split('\n').length;
}
