/**
 * Parses PKCS #10 certificate requests (RFC 2986). Error messages match Go's `crypto/x509`, because
 * Kubernetes clients see them.
 */
import { constants, type KeyObject, verify } from 'node:crypto';
import type { Pkcs10CertificateRequest } from '@peculiar/x509';
import { must } from '@kubelab/component-base';
import { parseDer } from './library.ts';
import { type AlternativeNames, alternativeNamesOf, type Subject, subjectOf } from './names.ts';
import { pemBlocks } from './pem.ts';
import { ML_DSA, publicKeyOf } from './public-key.ts';

export interface CertificateRequest extends Subject, AlternativeNames {
  /** Undefined if the type of the key is unknown. */
  readonly publicKey: KeyObject | undefined;
  /**
   * Verifies the request's signature against its public key. Returns an error message, or undefined if the
   * signature is valid.
   */
  signatureProblem(): string | undefined;
}

/**
 * A certificate request, plus the subject and public key that a signer copies into the certificate. Both are
 * re-encoded from the parsed values, so that the signer signs exactly what the approver saw.
 */
export interface ParsedCertificateRequest extends CertificateRequest {
  readonly parts: Pick<Pkcs10CertificateRequest, 'subjectName' | 'publicKey'>;
}

/** Reads a request in PEM, and throws an Error if it is not valid. */
export function certificateRequestOfPem(text: string): ParsedCertificateRequest {
  const [block] = pemBlocks(text);
  if (block?.type !== 'CERTIFICATE REQUEST') throw new Error('PEM block type must be CERTIFICATE REQUEST');
  return certificateRequestOfDer(block.bytes);
}

/** Reads a request in DER, and throws an Error if it is not valid. */
export function certificateRequestOfDer(der: Buffer): ParsedCertificateRequest {
  const { parts, extensions, scheme, signed, signature } = parseDer(der, (x509, bytes) => {
    const request = new x509.Pkcs10CertificateRequest(bytes);
    const { certificationRequestInfo, certificationRequestInfoRaw } = request['asn'];
    return {
      parts: { subjectName: request.subjectName, publicKey: request.publicKey },
      // Go accepts a request without a list of attributes, but the library expects one.
      extensions: certificationRequestInfo.attributes === undefined ? [] : request.extensions,
      scheme: schemeOf(request),
      signed: Buffer.from(must(certificationRequestInfoRaw, 'the signed bytes')),
      signature: Buffer.from(request.signature),
    };
  });
  const publicKey = publicKeyOf(Buffer.from(parts.publicKey.rawData));
  return {
    ...subjectOf(parts.subjectName),
    ...alternativeNamesOf(extensions),
    parts,
    publicKey,
    signatureProblem: () => signatureProblem(scheme, publicKey, signed, signature),
  };
}

interface Scheme {
  /** The type of key, as Node.js names it. */
  readonly key: string;
  /** Null if the signature scheme has a built-in hash. */
  readonly hash: string | null;
  readonly isPss?: boolean;
}

const SCHEMES: Readonly<Record<string, Scheme>> = {
  '1.2.840.113549.1.1.5': { key: 'rsa', hash: 'sha1' },
  '1.2.840.113549.1.1.11': { key: 'rsa', hash: 'sha256' },
  '1.2.840.113549.1.1.12': { key: 'rsa', hash: 'sha384' },
  '1.2.840.113549.1.1.13': { key: 'rsa', hash: 'sha512' },
  '1.2.840.10045.4.1': { key: 'ec', hash: 'sha1' },
  '1.2.840.10045.4.3.2': { key: 'ec', hash: 'sha256' },
  '1.2.840.10045.4.3.3': { key: 'ec', hash: 'sha384' },
  '1.2.840.10045.4.3.4': { key: 'ec', hash: 'sha512' },
  '1.3.101.112': { key: 'ed25519', hash: null },
  ...Object.fromEntries(Object.entries(ML_DSA).map(([id, key]) => [id, { key, hash: null }])),
};
const RSA_PSS = '1.2.840.113549.1.1.10';
const PSS_HASHES: Readonly<Record<string, string>> = {
  'SHA-256': 'sha256',
  'SHA-384': 'sha384',
  'SHA-512': 'sha512',
};
const FAILURES: Readonly<Record<string, string>> = {
  rsa: 'crypto/rsa: verification error',
  ec: 'x509: ECDSA verification failure',
  ed25519: 'x509: Ed25519 verification failure',
};

function schemeOf(request: Pkcs10CertificateRequest): Scheme | undefined {
  const identifier = request['asn'].signatureAlgorithm.algorithm;
  if (identifier !== RSA_PSS) return SCHEMES[identifier];
  const hash = PSS_HASHES[request.signatureAlgorithm.hash.name];
  return hash === undefined ? undefined : { key: 'rsa', hash, isPss: true };
}

function signatureProblem(
  scheme: Scheme | undefined,
  publicKey: KeyObject | undefined,
  signed: Buffer,
  signature: Buffer,
): string | undefined {
  if (scheme === undefined || publicKey === undefined)
    return 'x509: cannot verify signature: algorithm unimplemented';
  if (publicKey.asymmetricKeyType !== scheme.key)
    return `x509: signature algorithm specifies an ${scheme.key} public key, but have public key of type ${publicKey.asymmetricKeyType}`;
  const padding = scheme.isPss
    ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_DIGEST }
    : {};
  return verify(scheme.hash, signed, { key: publicKey, ...padding }, signature)
    ? undefined
    : (FAILURES[scheme.key] ?? 'x509: ML-DSA verification failure');
}
