import { DerError, DerReader, objectIdentifierOf, TAG, textOf } from './der.ts';

/** The parts of a subject that Kubernetes takes as a user's name and groups. */
export interface Subject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

/** Other names that a certificate is valid for. */
export interface AlternativeNames {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly emailAddresses: readonly string[];
  readonly uris: readonly string[];
}

const COMMON_NAME = '2.5.4.3';
const ORGANIZATION = '2.5.4.10';
const SUBJECT_ALTERNATIVE_NAME = '2.5.29.17';

/** If there are several common names, the last one counts. */
export function subjectOf(name: DerReader): Subject {
  let commonName = '';
  const organizations: string[] = [];
  while (!name.isAtEnd) {
    const attributes = name.enter(TAG.set);
    while (!attributes.isAtEnd) {
      const attribute = attributes.enter();
      const type = objectIdentifierOf(attribute.read(TAG.objectIdentifier));
      const value = attribute.read();
      if (type === COMMON_NAME) commonName = textOf(value);
      if (type === ORGANIZATION) organizations.push(textOf(value));
    }
  }
  return { commonName, organizations };
}

/** `extensions` is the list of extensions in a certificate or a request. */
export function alternativeNamesOf(extensions: DerReader | undefined): AlternativeNames {
  const names = {
    dnsNames: [] as string[],
    ipAddresses: [] as string[],
    emailAddresses: [] as string[],
    uris: [] as string[],
  };
  if (extensions === undefined) return names;
  while (!extensions.isAtEnd) {
    const extension = extensions.enter();
    const type = objectIdentifierOf(extension.read(TAG.objectIdentifier));
    extension.optional(0x01); // Whether the extension is critical.
    const value = extension.read(TAG.octetString);
    if (type !== SUBJECT_ALTERNATIVE_NAME) continue;
    const list = new DerReader(value.content).enter();
    while (!list.isAtEnd) {
      const { tag, content } = list.read();
      const text = content.toString('latin1');
      if (tag === 0x81) names.emailAddresses.push(text);
      if (tag === 0x82) names.dnsNames.push(text);
      if (tag === 0x86) names.uris.push(text);
      if (tag === 0x87) names.ipAddresses.push(ipAddressOf(content));
    }
  }
  return names;
}

function ipAddressOf(bytes: Buffer): string {
  if (bytes.length === 4) return [...bytes].join('.');
  if (bytes.length !== 16) throw new DerError(`x509: cannot parse IP address of length ${bytes.length}`);
  const groups = Array.from({ length: 8 }, (_, index) => bytes.readUInt16BE(index * 2).toString(16));
  // The URL parser writes addresses in their shortest form.
  return new URL(`http://[${groups.join(':')}]`).hostname.slice(1, -1);
}
