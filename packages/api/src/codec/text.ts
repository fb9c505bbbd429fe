import { decodeText } from '@kubelab/component-base/text';
import { DecodeError } from '../schema/decode-error.ts';

/** Decodes a YAML body. Text that is not UTF-8 is rejected, because it would be stored garbled. */
export function decodeYamlText(body: Uint8Array): string {
  try {
    return decodeText(body, 'the body');
  } catch {
    throw new DecodeError('error converting YAML to JSON: yaml: the text is not UTF-8');
  }
}
