/** Generates keys of every type that Kubernetes supports, and signs X.509 structures with them. */
import { generateKeyPair, type KeyObject, sign } from 'node:crypto';
import { promisify } from 'node:util';
import * as der from './der.ts';

interface Keys {
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const generate = promisify(generateKeyPair);

/** The names are those of `keyType` in a pod's `podCertificate` source. */
const GENERATORS: Readonly<Record<string, () => Promise<Keys>>> = {
  RSA2048: () => generate('rsa', { modulusLength: 2048 }),
  RSA3072: () => generate('rsa', { modulusLength: 3072 }),
  RSA4096: () => generate('rsa', { modulusLength: 4096 }),
  ECDSAP256: () => generate('ec', { namedCurve: 'P-256' }),
  ECDSAP384: () => generate('ec', { namedCurve: 'P-384' }),
  ECDSAP521: () => generate('ec', { namedCurve: 'P-521' }),
  ED25519: () => generate('ed25519'),
  MLDSA44: () => generate('ml-dsa-44'),
  MLDSA65: () => generate('ml-dsa-65'),
  MLDSA87: () => generate('ml-dsa-87'),
};

const scheme = (hash: string | null, id: string, ...parameters: Buffer[]) => ({
  hash,
  algorithm: der.sequence(der.objectId(id), ...parameters),
});
/** The signature algorithm for each type of key, or for each curve. */
const SCHEMES = new Map([
  ['rsa', scheme('sha256', '1.2.840.113549.1.1.11', der.NULL)],
  ['prime256v1', scheme('sha256', '1.2.840.10045.4.3.2')],
  ['secp384r1', scheme('sha384', '1.2.840.10045.4.3.3')],
  ['secp521r1', scheme('sha512', '1.2.840.10045.4.3.4')],
  ['ed25519', scheme(null, '1.3.101.112')],
  ['ml-dsa-44', scheme(null, '2.16.840.1.101.3.4.3.17')],
  ['ml-dsa-65', scheme(null, '2.16.840.1.101.3.4.3.18')],
  ['ml-dsa-87', scheme(null, '2.16.840.1.101.3.4.3.19')],
]);

/** Generates a key pair in a background thread, because an RSA key can take seconds. */
export async function generateKeys(type: string): Promise<Keys> {
  if (!Object.hasOwn(GENERATORS, type)) throw new Error(`unknown key type "${type}"`);
  return GENERATORS[type]!();
}

/**
 * Returns a certificate or a request in DER: the content, the signature algorithm and the signature.
 * `contentOf` gets the algorithm, because a certificate repeats it in its content.
 */
export function signed(key: KeyObject, contentOf: (algorithm: Buffer) => Buffer): Buffer {
  const type = key.asymmetricKeyDetails?.namedCurve ?? key.asymmetricKeyType ?? '';
  const { hash, algorithm } = SCHEMES.get(type) ?? {};
  if (algorithm === undefined) throw new Error(`signing with a key of type ${type} is not supported`);
  const content = contentOf(algorithm);
  return der.sequence(content, algorithm, der.bitString(sign(hash, content, key)));
}

export function pemText(type: string, bytes: Buffer): string {
  const lines = bytes.toString('base64').replaceAll(/.{1,64}/g, '$&\n');
  return `-----BEGIN ${type}-----\n${lines}-----END ${type}-----\n`;
}

export function privatePem(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}
