import { isIP } from 'node:net';
import type { Extension, Name } from '@peculiar/x509';
import { x509Library } from './library.ts';

/** The parts of a subject that Kubernetes uses as the user name and groups. */
export interface Subject {
  readonly commonName: string;
  readonly organizations: readonly string[];
}

/** A certificate's subject alternative names. */
export interface AlternativeNames {
  readonly dnsNames: readonly string[];
  readonly ipAddresses: readonly string[];
  readonly emailAddresses: readonly string[];
  readonly uris: readonly string[];
}

/**
 * Extracts the common name and organizations from a subject. If there are several common names, the last one
 * is used.
 */
export function subjectOf(name: Name): Subject {
  const textsOf = (type: 'CN' | 'O') => {
    // Reject attribute values of unknown types, because a TLS server might read such a value as a name.
    // `toJSON` marks them with a leading "#", which it escapes in a text.
    if (name.toJSON().some((attributes) => attributes[type]?.some((value) => value.startsWith('#'))))
      throw new Error('x509: invalid RDNSequence: invalid attribute value: unsupported string type');
    return name.getField(type);
  };
  return { commonName: textsOf('CN').at(-1) ?? '', organizations: textsOf('O') };
}

export function alternativeNamesOf(extensions: readonly Extension[]): AlternativeNames {
  const { SubjectAlternativeNameExtension } = x509Library();
  const names = [...extensions].flatMap((extension) =>
    extension instanceof SubjectAlternativeNameExtension ? extension.names.items : [],
  );
  const valuesOf = (wanted: string) => names.flatMap(({ type, value }) => (type === wanted ? [value] : []));
  return {
    dnsNames: valuesOf('dns'),
    ipAddresses: valuesOf('ip').map(canonicalAddress),
    emailAddresses: valuesOf('email'),
    uris: valuesOf('url'),
  };
}

function canonicalAddress(text: string): string {
  if (isIP(text) === 0) throw new Error(`x509: cannot parse IP address ${text}`);
  // The URL parser writes addresses in their shortest form.
  return isIP(text) === 4 ? text : new URL(`http://[${text}]`).hostname.slice(1, -1);
}
