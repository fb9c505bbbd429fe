/** Creates X.509 certificates (RFC 5280) with `node:crypto`. ADR 0068 explains why no library is used. */
import {
  createHash,
  createPrivateKey,
  generateKeyPairSync,
  type KeyObject,
  randomBytes,
  X509Certificate,
} from 'node:crypto';
import { oncePer } from '@kubelab/component-base';
import { parseIp } from '@kubelab/component-base/ip';
import * as der from './der.ts';
import { generateKeys, pemText, privatePem, signed } from './keys.ts';

/** A certificate and its private key, both PEM (key: PKCS #8). */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
  readonly usages: readonly ('server' | 'client')[];
  /** Defaults to one year, as in kubeadm. */
  readonly validDays?: number;
}

/** The subject or issuer of a certificate: its name in DER, and its keys. */
interface Party {
  readonly name: Buffer;
  readonly publicKey: KeyObject;
  readonly privateKey: KeyObject;
}

const DAY_MS = 86_400_000;
/** Certificates are backdated by this much to allow for clock skew. */
export const CLOCK_SKEW_MS = 5 * 60_000;
const AUTHORITY_DAYS = 3650;

const ID = {
  commonName: der.objectId('2.5.4.3'),
  organization: der.objectId('2.5.4.10'),
  subjectKeyIdentifier: der.objectId('2.5.29.14'),
  keyUsage: der.objectId('2.5.29.15'),
  subjectAltName: der.objectId('2.5.29.17'),
  basicConstraints: der.objectId('2.5.29.19'),
  authorityKeyIdentifier: der.objectId('2.5.29.35'),
  extendedKeyUsage: der.objectId('2.5.29.37'),
  server: der.objectId('1.3.6.1.5.5.7.3.1'),
  client: der.objectId('1.3.6.1.5.5.7.3.2'),
};
/** The tags that RFC 5280 gives to optional fields and to the kinds of names. */
const TAG = { version: 0xa0, extensions: 0xa3, keyIdentifier: 0x80, dnsName: 0x82, ipAddress: 0x87 };
const VERSION_3 = der.tagged(TAG.version, der.integer(Buffer.of(2)));
/** Key usages are bits, counted from the left: 0 is digitalSignature, 5 keyCertSign, 6 cRLSign. */
const SIGNS = der.bitString(Buffer.of(0b1000_0000), 7);
const SIGNS_CERTIFICATES = der.bitString(Buffer.of(0b1000_0110), 1);

/** Creates a self-signed certificate authority (ECDSA P-256). */
export async function createAuthority(commonName: string, nowMs: number): Promise<KeyPair> {
  const own = newParty(commonName, []);
  return certify(own, own, validity(nowMs, AUTHORITY_DAYS), [
    critical(ID.basicConstraints, der.sequence(der.TRUE)),
    critical(ID.keyUsage, SIGNS_CERTIFICATES),
    extension(ID.subjectKeyIdentifier, der.octetString(keyIdentifier(own))),
  ]);
}

/** Generates a new key and issues a certificate for it, signed by `authority`. */
export async function issueCertificate(
  authority: KeyPair,
  request: CertificateRequest,
  nowMs: number,
): Promise<KeyPair> {
  const { commonName, organizations = [], usages, validDays = 365 } = request;
  const issuer = await partyOf(authority);
  return certify(newParty(commonName, organizations), issuer, validity(nowMs, validDays), [
    critical(ID.basicConstraints, der.sequence()),
    critical(ID.keyUsage, SIGNS),
    extension(ID.extendedKeyUsage, der.sequence(...usages.map((usage) => ID[usage]))),
    ...(issuer.keyId.length === 0
      ? []
      : [extension(ID.authorityKeyIdentifier, der.sequence(der.tagged(TAG.keyIdentifier, issuer.keyId)))]),
    ...alternativeNames(request),
  ]);
}

/**
 * Generates the key pair that signs service account tokens, in PEM (PKCS #8 private key, SPKI public key).
 * kubeadm uses RSA 2048 (RS256); P-256 (ES256) is much faster to generate.
 */
export async function createServiceAccountKeys(
  type: 'rsa' | 'ec' = 'rsa',
): Promise<{ readonly privateKey: string; readonly publicKey: string }> {
  const keys = type === 'ec' ? newKeys() : await generateKeys('RSA2048');
  return {
    privateKey: privatePem(keys.privateKey),
    publicKey: keys.publicKey.export({ type: 'spki', format: 'pem' }).toString(),
  };
}

/** Returns a random serial number. It has 63 bits, so that it is positive in DER. */
function serialNumber(): Buffer {
  const bytes = randomBytes(8);
  bytes[0] = (bytes[0] ?? 0) & 0x7f || 1;
  return bytes;
}

function certify(subject: Party, issuer: Party, valid: Buffer, extensions: readonly Buffer[]): KeyPair {
  return { cert: certificatePem(subject, issuer, valid, extensions), key: privatePem(subject.privateKey) };
}

export function certificatePem(
  subject: Pick<Party, 'name' | 'publicKey'>,
  issuer: Pick<Party, 'name' | 'privateKey'>,
  valid: Buffer,
  extensions: readonly Buffer[],
): string {
  const contentOf = (algorithm: Buffer) =>
    der.sequence(
      VERSION_3,
      der.integer(serialNumber()),
      algorithm,
      issuer.name,
      valid,
      subject.name,
      subject.publicKey.export({ type: 'spki', format: 'der' }),
      der.tagged(TAG.extensions, der.sequence(...extensions)),
    );
  return pemText('CERTIFICATE', signed(issuer.privateKey, contentOf));
}

/** Returns the extension with the subject alternative names, or nothing if there are no names. */
export function alternativeNames({
  dnsNames = [],
  ipAddresses = [],
}: Pick<CertificateRequest, 'dnsNames' | 'ipAddresses'>): Buffer[] {
  const names = [
    ...dnsNames.map((name) => der.tagged(TAG.dnsName, Buffer.from(name))),
    ...ipAddresses.map((address) => der.tagged(TAG.ipAddress, addressBytes(address))),
  ];
  return names.length === 0 ? [] : [extension(ID.subjectAltName, der.sequence(...names))];
}

function newKeys() {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

function newParty(commonName: string, organizations: readonly string[]): Party {
  return { name: nameOf(commonName, organizations), ...newKeys() };
}

function nameOf(commonName: string, organizations: readonly string[]): Buffer {
  return der.sequence(
    namePart('commonName', commonName),
    ...organizations.map((name) => namePart('organization', name)),
  );
}

export function namePart(type: 'commonName' | 'organization', value: string): Buffer {
  return der.setOfOne(der.sequence(ID[type], der.text(value)));
}

/**
 * Returns a CA's DER-encoded subject name and its keys. Node.js does not expose a certificate's subject as
 * DER. For kubelab's own CAs, the subject string is therefore re-encoded. For other CAs, the subject and the
 * key identifier are read with the X.509 library.
 */
const partyOf = oncePer(async ({ cert, key }: KeyPair): Promise<Party & { readonly keyId: Buffer }> => {
  const { subject, publicKey, raw } = new X509Certificate(cert);
  const party = {
    name: nameOf(subject.replace(/^CN=/, ''), []),
    publicKey,
    privateKey: createPrivateKey(key),
  };
  const keyId = keyIdentifier(party);
  if (raw.includes(party.name) && raw.includes(keyId)) return { ...party, keyId };
  const library = (await import('@kubelab/api/x509')).x509Library();
  const parsed = new library.X509Certificate(cert);
  return {
    ...party,
    name: Buffer.from(parsed.subjectName.toArrayBuffer()),
    keyId: Buffer.from(parsed.getExtension(library.SubjectKeyIdentifierExtension)?.keyId ?? '', 'hex'),
  };
});

/** Returns the SHA-1 hash of the public key's uncompressed EC point (RFC 5280, 4.2.1.2). */
function keyIdentifier({ publicKey }: Party): Buffer {
  const { x = '', y = '' } = publicKey.export({ format: 'jwk' });
  return createHash('sha1').update(Buffer.of(4)).update(x, 'base64url').update(y, 'base64url').digest();
}

function validity(nowMs: number, days: number): Buffer {
  return der.sequence(der.time(nowMs - CLOCK_SKEW_MS), der.time(nowMs + days * DAY_MS));
}

function extension(id: Buffer, value: Buffer): Buffer {
  return der.sequence(id, der.octetString(value));
}

/** Encodes a critical extension, which a verifier must understand in order to accept the certificate. */
function critical(id: Buffer, value: Buffer): Buffer {
  return der.sequence(id, der.TRUE, der.octetString(value));
}

function addressBytes(text: string): Buffer {
  const address = parseIp(text);
  if (address === undefined) throw new Error(`"${text}" is not a valid IP address`);
  return Buffer.from(address.value.toString(16).padStart(address.family === 'IPv4' ? 8 : 32, '0'), 'hex');
}
