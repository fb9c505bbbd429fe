/** Signs certificate requests. Importing this module loads `@peculiar/x509`. */
import { createPrivateKey, X509Certificate as NodeCertificate } from 'node:crypto';
import { type CertificateRequest, certificateRequestOfPem, x509Library } from '@kubelab/api/x509';
import { certificatePem, CLOCK_SKEW_MS, type KeyPair } from './authority.ts';
import * as der from './der.ts';

export { CLOCK_SKEW_MS };

const {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
} = x509Library();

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
  const { publicKey } = request;
  if (publicKey === undefined || request.signatureProblem() !== undefined)
    throw new Error('the request is not signed by its own key');
  const privateKey = createPrivateKey(authority.key);
  if (!new NodeCertificate(authority.cert).checkPrivateKey(privateKey))
    throw new Error("the CA's private key does not match its certificate");

  const issuer = new X509Certificate(authority.cert);
  const keyId = issuer.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const names = generalNames(request);
  const flags = wanted.usages.reduce((sum, usage) => sum | (USAGE_FLAGS[usage] ?? 0), 0);
  const extended = wanted.usages.flatMap((usage) => EXTENDED_USAGES[usage] ?? []);
  const extensions = [
    new BasicConstraintsExtension(false, undefined, true),
    ...(flags === 0 ? [] : [new KeyUsagesExtension(flags, true)]),
    ...(extended.length === 0 ? [] : [new ExtendedKeyUsageExtension(extended)]),
    ...(keyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(keyId)]),
    ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
  ];

  // A certificate must not outlive the CA that signed it.
  const endMs = Math.min(wanted.nowMs + wanted.validMs, issuer.notAfter.getTime());
  return certificatePem(
    { name: Buffer.from(request.parts.subjectName.toArrayBuffer()), publicKey },
    { name: Buffer.from(issuer.subjectName.toArrayBuffer()), privateKey },
    der.sequence(der.time(wanted.nowMs - CLOCK_SKEW_MS), der.time(endMs)),
    extensions.map(({ rawData }) => Buffer.from(rawData)),
  );
}

/**
 * Returns the subject alternative names to sign: DNS names, email addresses, IP addresses and URIs. As in
 * Kubernetes, other types are left out, because approvers cannot see them.
 */
function generalNames({ dnsNames, emailAddresses, ipAddresses, uris }: CertificateRequest) {
  return [
    ...dnsNames.map((value) => ({ type: 'dns', value }) as const),
    ...emailAddresses.map((value) => ({ type: 'email', value }) as const),
    ...ipAddresses.map((value) => ({ type: 'ip', value }) as const),
    ...uris.map((value) => ({ type: 'url', value }) as const),
  ];
}
