/**
 * Reads the validity period and host names of a certificate. `node:crypto` cannot be used, because the
 * dashboard also runs this code.
 */

export interface CertificateFacts {
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The DNS names among the subject alternative names. Clients ignore the common name. */
  readonly hosts: readonly string[];
}

/** A DER value. The content has one character per byte. */
interface Value {
  readonly tag: number;
  readonly content: string;
}

const VERSION_TAG = 0xa0;
const EXTENSIONS_TAG = 0xa3;
const DNS_NAME_TAG = 0x82;
/** The object identifier 2.5.29.17. */
const ALTERNATIVE_NAMES = '\x55\x1d\x11';

/**
 * Reads the first certificate in a Secret's base64-encoded `tls.crt`. Returns undefined if there is none, as
 * in a recording.
 */
export function readCertificate(encoded: string): CertificateFacts | undefined {
  try {
    const [, body = ''] = /-----BEGIN CERTIFICATE-----([^-]+)/.exec(atob(encoded)) ?? [];
    const [signed] = valuesIn(valuesIn({ content: atob(body) })[0]);
    const fields = valuesIn(signed).filter(({ tag }) => tag !== VERSION_TAG);
    const [notBeforeMs = Number.NaN, notAfterMs = Number.NaN] = valuesIn(fields[3]).map(timeOf);
    if (Number.isNaN(notBeforeMs + notAfterMs)) return undefined;
    const extensions = valuesIn(valuesIn(fields.find(({ tag }) => tag === EXTENSIONS_TAG))[0]).map(valuesIn);
    const names = extensions.find(([id]) => id?.content === ALTERNATIVE_NAMES)?.at(-1);
    const hosts = valuesIn(valuesIn(names)[0]).filter(({ tag }) => tag === DNS_NAME_TAG);
    return { notBeforeMs, notAfterMs, hosts: hosts.map(({ content }) => content.toLowerCase()) };
  } catch {
    // The text is not valid base64.
    return undefined;
  }
}

function valuesIn(parent: Pick<Value, 'content'> | undefined): Value[] {
  const bytes = parent?.content ?? '';
  const values: Value[] = [];
  for (let at = 0; at < bytes.length;) {
    const tag = bytes.charCodeAt(at++);
    const first = bytes.charCodeAt(at++);
    // From 0x80 on, the first byte gives the number of bytes that hold the length.
    let length = first < 0x80 ? first : 0;
    for (let left = first - 0x80; left > 0; left -= 1) length = length * 256 + bytes.charCodeAt(at++);
    values.push({ tag, content: bytes.slice(at, at + length) });
    at += length;
  }
  return values;
}

/** Parses `YYMMDDHHMMSSZ`, which covers 1950 to 2049, or the same with a four-digit year. */
function timeOf({ content }: Value): number {
  const text = content.length === 13 ? `${content < '50' ? 20 : 19}${content}` : content;
  return Date.parse(text.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, '$1-$2-$3T$4:$5:$6Z'));
}
