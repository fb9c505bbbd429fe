/** Creates keys and PKCS #10 certificate requests (RFC 2986) for them, as a kubelet does. */
import { alternativeNames, type CertificateRequest, namePart } from './authority.ts';
import * as der from './der.ts';
import { generateKeys, pemText, privatePem, signed } from './keys.ts';
import { clientKeyPem } from './kubeconfig.ts';

const EXTENSION_REQUEST = der.objectId('1.2.840.113549.1.9.14');
const ATTRIBUTES_TAG = 0xa0;

/** Returns a request for a subject, and its new key. Both are PEM, and an EC key is in SEC 1 format. */
export async function createCertificateRequest(
  wanted: Omit<CertificateRequest, 'usages' | 'validDays'>,
  keyType = 'ECDSAP256',
): Promise<{ readonly request: string; readonly key: string }> {
  const organizations = (wanted.organizations ?? []).map((name) => namePart('organization', name));
  const subject = der.sequence(...organizations, namePart('commonName', wanted.commonName));
  const attributes = alternativeNames(wanted).map((extension) =>
    der.sequence(EXTENSION_REQUEST, der.setOfOne(der.sequence(extension))),
  );
  const { request, key } = await createStubRequest(keyType, subject, attributes);
  return { request: pemText('CERTIFICATE REQUEST', request), key: clientKeyPem(key) };
}

/**
 * Returns a request in DER, and its new key in PEM (PKCS #8). Without a subject, the request only proves that
 * the sender has the key.
 */
export async function createStubRequest(
  keyType: string,
  subject = der.sequence(),
  attributes: readonly Buffer[] = [],
): Promise<{ readonly request: Buffer; readonly key: string }> {
  const { publicKey, privateKey } = await generateKeys(keyType);
  const content = der.sequence(
    der.integer(Buffer.of(0)),
    subject,
    publicKey.export({ type: 'spki', format: 'der' }),
    der.tagged(ATTRIBUTES_TAG, ...attributes),
  );
  return { request: signed(privateKey, () => content), key: privatePem(privateKey) };
}
