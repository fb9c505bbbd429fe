/** Importing this module loads `@peculiar/x509`. */
import { createPrivateKey, KeyObject, webcrypto, X509Certificate as NodeCertificate } from 'node:crypto';
import { type CertificateRequest, certificateRequestOfPem, x509Library } from '@kubelab/api/x509';
import { CLOCK_SKEW_MS, type KeyPair, privatePem, serialNumber } from './authority.ts';
import { clientKeyPem } from './kubeconfig.ts';

export { CLOCK_SKEW_MS };

const {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  cryptoProvider,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} = x509Library();

cryptoProvider.set(globalThis.crypto);

const EC = { name: 'ECDSA', namedCurve: 'P-256' } as const;
const SIGNING_ALGORITHM = { name: 'ECDSA', hash: 'SHA-256' } as const;

const USAGE_FLAGS: Readonly<Record<string, number>> = {
  signing: KeyUsageFlags.digitalSignature,
  'digital signature': KeyUsageFlags.digitalSignature,
  'content commitment': KeyUsageFlags.nonRepudiation,
  'key encipherment': KeyUsageFlags.keyEncipherment,
  'key agreement': KeyUsageFlags.keyAgreement,
  'data encipherment': KeyUsageFlags.dataEncipherment,
  'cert sign': KeyUsageFlags.keyCertSign,
  'crl sign': KeyUsageFlags.cRLSign,
  'encipher only': KeyUsageFlags.encipherOnly,
  'decipher only': KeyUsageFlags.decipherOnly,
};
const EXTENDED_USAGES: Readonly<Record<string, string>> = {
  any: '2.5.29.37.0',
  'server auth': ExtendedKeyUsage.serverAuth,
  'client auth': ExtendedKeyUsage.clientAuth,
  'code signing': ExtendedKeyUsage.codeSigning,
  'email protection': ExtendedKeyUsage.emailProtection,
  's/mime': ExtendedKeyUsage.emailProtection,
  timestamping: ExtendedKeyUsage.timeStamping,
  'ocsp signing': ExtendedKeyUsage.ocspSigning,
};

/**
 * Issues a PEM certificate for a CSR. The subject, names and key come from the CSR, the usages from the API
 * object, and the lifetime from the signer. Throws an Error if the CSR is not signed with its own key.
 */
export async function signCertificateRequest(
  authority: KeyPair,
  pem: string,
  wanted: { readonly usages: readonly string[]; readonly validMs: number; readonly nowMs: number },
): Promise<string> {
  const request = certificateRequestOfPem(pem);
  if (request.signatureProblem() !== undefined) throw new Error('the request is not signed by its own key');
  const issuer = new X509Certificate(authority.cert);
  const keyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const names = generalNames(request);
  const flags = wanted.usages.reduce((sum, usage) => sum | (USAGE_FLAGS[usage] ?? 0), 0);
  const extended = wanted.usages.flatMap((usage) => EXTENDED_USAGES[usage] ?? []);
  const cert = await X509CertificateGenerator.create({
    serialNumber: serialNumber().toString('hex'),
    // Pass names as objects rather than strings. Parsing a string can change the name, because a trailing
    // backslash joins two attributes.
    subject: request.parts.subjectName,
    issuer: issuer.subjectName,
    notBefore: new Date(wanted.nowMs - CLOCK_SKEW_MS),
    // A certificate must not outlive the CA that signed it.
    notAfter: new Date(Math.min(wanted.nowMs + wanted.validMs, issuer.notAfter.getTime())),
    publicKey: request.parts.publicKey,
    ...(await signerOf(authority)),
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      ...(flags === 0 ? [] : [new KeyUsagesExtension(flags, true)]),
      ...(extended.length === 0 ? [] : [new ExtendedKeyUsageExtension(extended)]),
      ...(keyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(keyId)]),
      ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
    ],
  });
  return `${cert.toString('pem')}\n`;
}

/** Imports the CA's key, with the signature algorithm that suits its type and size. */
async function signerOf({ cert, key }: KeyPair) {
  const privateKey = createPrivateKey(key);
  if (!new NodeCertificate(cert).checkPrivateKey(privateKey))
    throw new Error("the CA's private key does not match its certificate");
  const jwk = privateKey.export({ format: 'jwk' });
  const { kty, crv = '' } = jwk;
  const signingAlgorithm = {
    name: kty === 'RSA' ? 'RSASSA-PKCS1-v1_5' : kty === 'EC' ? 'ECDSA' : crv,
    namedCurve: crv,
    hash: { 'P-384': 'SHA-384', 'P-521': 'SHA-512' }[crv] ?? 'SHA-256',
  };
  const signingKey = await webcrypto.subtle.importKey('jwk', jwk, signingAlgorithm, false, ['sign']);
  return { signingKey, signingAlgorithm };
}

/**
 * Creates a new key (PEM, SEC 1) and a certificate request for it, as a kubelet does when it joins and when
 * it renews its certificate.
 */
export async function createCertificateRequest(wanted: {
  readonly commonName: string;
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
}): Promise<{ readonly request: string; readonly key: string }> {
  const keys = await webcrypto.subtle.generateKey(EC, true, ['sign', 'verify']);
  const names = generalNames(wanted);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: [...(wanted.organizations ?? []).map((name) => ({ O: [name] })), { CN: [wanted.commonName] }],
    keys,
    signingAlgorithm: SIGNING_ALGORITHM,
    extensions: names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)],
  });
  return {
    request: `${request.toString('pem')}\n`,
    key: clientKeyPem(privatePem(KeyObject.from(keys.privateKey))),
  };
}

/**
 * Returns the subject alternative names to sign: DNS names, email addresses, IP addresses and URIs. As in
 * Kubernetes, other types are left out, because approvers cannot see them.
 */
function generalNames({
  dnsNames = [],
  emailAddresses = [],
  ipAddresses = [],
  uris = [],
}: Partial<CertificateRequest>) {
  return [
    ...dnsNames.map((value) => ({ type: 'dns', value }) as const),
    ...emailAddresses.map((value) => ({ type: 'email', value }) as const),
    ...ipAddresses.map((value) => ({ type: 'ip', value }) as const),
    ...uris.map((value) => ({ type: 'url', value }) as const),
  ];
}
