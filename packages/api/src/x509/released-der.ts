/** The entry point `der`. It adds the functions of earlier releases that kubelab itself no longer uses. */
import { DerError, type DerValue, TAG } from './der.ts';

export * from './der.ts';

/** Returns the tag byte of the constructed, context-specific field `[number]`. */
export const explicitTag = (number: number): number => 0xa0 | number;

/** @deprecated Use `@peculiar/x509`. */
export function objectIdentifierOf({ content }: DerValue): string {
  const arcs: number[] = [];
  let arc = 0;
  for (const byte of content) {
    arc = arc * 128 + (byte & 0x7f);
    if (arc > Number.MAX_SAFE_INTEGER / 128)
      throw new DerError('asn1: structure error: base 128 integer too large');
    if ((byte & 0x80) !== 0) continue;
    if (arcs.length === 0) {
      const first = Math.min(Math.floor(arc / 40), 2);
      arcs.push(first, arc - first * 40);
    } else arcs.push(arc);
    arc = 0;
  }
  if (arcs.length === 0 || ((content.at(-1) ?? 0) & 0x80) !== 0)
    throw new DerError('asn1: syntax error: truncated base 128 integer');
  return arcs.join('.');
}

/** @deprecated Use `@peculiar/x509`. */
export function textOf({ tag, content }: DerValue): string {
  if (tag !== TAG.bmpString) return content.toString('utf8');
  if (content.length % 2 !== 0) throw new DerError('asn1: syntax error: odd-length BMP string');
  return Buffer.from(content).swap16().toString('utf16le');
}
