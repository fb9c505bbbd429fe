/** Creates the Secrets that cert-manager would create for the `Certificate` objects in the manifests. */
import { createPrivateKey, generateKeyPair, type KeyObject, createPublicKey, webcrypto } from 'node:crypto';
import { promisify } from 'node:util';
import type { KubeObject, Secret } from '@kubelab/api';
import { x509Library } from '@kubelab/api/x509';
import { errorMessage, UsageError } from '@kubelab/component-base';
import type { KeyPair } from '@kubelab/pki';

interface CertificateSpec {
  readonly secretName?: string;
  readonly secretTemplate?: Pick<Secret['metadata'], 'labels' | 'annotations'>;
  readonly issuerRef?: { readonly name?: string; readonly kind?: string };
  readonly isCA?: boolean;
  readonly privateKey?: { readonly algorithm?: string; readonly size?: number; readonly encoding?: string };
  readonly commonName?: string;
  readonly subject?: Readonly<Record<string, string | string[]>>;
  readonly dnsNames?: string[];
  readonly ipAddresses?: string[];
  readonly uris?: string[];
  readonly emailAddresses?: string[];
}

interface Certificate extends KubeObject {
  readonly spec?: CertificateSpec;
}

interface Issuer extends KubeObject {
  readonly spec?: { readonly selfSigned?: object; readonly ca?: { readonly secretName?: string } };
}

/** A certificate with its key, and the root certificate that verifies it. */
interface Issued extends KeyPair {
  readonly ca: string;
}

export interface IssueOptions {
  /** The namespace of objects that do not specify one. */
  readonly namespace: string;
  /** Signs each certificate that is not a CA and has no CA issuer. */
  readonly authority: KeyPair;
  readonly nowMs: number;
  warn(this: void, line: string): void;
}

const APPLIED_FIELDS =
  /^(secretName|secretTemplate|issuerRef|isCA|privateKey|commonName|subject|dnsNames|ipAddresses|uris|emailAddresses)$/;
/**
 * These fields make no difference in a test, because each certificate is valid for a year and for any usage.
 */
const HARMLESS_FIELDS = /^(duration|renew\w+|revisionHistoryLimit|usages|encodeUsagesInRequest)$/;
const SUBJECT_IDS = {
  countries: '2.5.4.6',
  provinces: '2.5.4.8',
  localities: '2.5.4.7',
  streetAddresses: '2.5.4.9',
  postalCodes: '2.5.4.17',
  organizations: '2.5.4.10',
  organizationalUnits: '2.5.4.11',
  commonName: '2.5.4.3',
  serialNumber: '2.5.4.5',
};
const CURVES: Readonly<Record<string, string>> = {
  prime256v1: 'P-256',
  secp384r1: 'P-384',
  secp521r1: 'P-521',
};
const DAY_MS = 86_400_000;

export const isOfCertManager = ({ apiVersion }: KubeObject) =>
  apiVersion?.startsWith('cert-manager.io/') === true;

export const base64 = (text: string) => Buffer.from(text).toString('base64');

export function tlsSecret(metadata: Partial<Secret['metadata']>, { cert, key, ca }: Issued): Secret {
  const data = { 'tls.crt': base64(cert), 'tls.key': base64(key), 'ca.crt': base64(ca) };
  return { apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, data } as Secret;
}

/** Returns a Secret for each Certificate, by the Certificate's `namespace/name`. */
export async function issueCertificates(
  objects: readonly KubeObject[],
  { namespace, authority, nowMs, warn }: IssueOptions,
): Promise<Map<string, Secret>> {
  const namespaceOf = ({ metadata }: KubeObject) => metadata.namespace ?? namespace;
  const certificates = objects.filter(
    (one): one is Certificate => isOfCertManager(one) && one.kind === 'Certificate',
  );
  /** An entry is undefined while its certificate is being issued, which ends a cycle of issuers. */
  const issued = new Map<Certificate, Issued | undefined>();

  async function signerOf(certificate: Certificate): Promise<Issued | undefined> {
    const { name, kind = 'Issuer' } = certificate.spec?.issuerRef ?? {};
    const isInScope = (one: KubeObject) => kind !== 'Issuer' || namespaceOf(one) === namespaceOf(certificate);
    const issuer: Issuer | undefined = objects.find(
      (one) => one.kind === kind && one.metadata.name === name && isInScope(one),
    );
    if (issuer === undefined || issuer.spec?.selfSigned !== undefined) return undefined;
    const secretName = issuer.spec?.ca?.secretName;
    const parent = certificates.find((one) => one.spec?.secretName === secretName && isInScope(one));
    const secret = objects.find(
      (one): one is Secret => one.kind === 'Secret' && one.metadata.name === secretName && isInScope(one),
    );
    const signer = parent === undefined ? secret && readKeyPair(secret) : await issue(parent);
    if (signer === undefined)
      warn(
        `${kind} ${name} is ignored, because the manifests do not contain its CA. kubelab signs its certificates instead.`,
      );
    return signer;
  }

  async function issue(certificate: Certificate): Promise<Issued | undefined> {
    if (issued.has(certificate)) return issued.get(certificate);
    issued.set(certificate, undefined);
    const { metadata, spec = {} } = certificate;
    for (const field of Object.keys(spec))
      if (!APPLIED_FIELDS.test(field) && !HARMLESS_FIELDS.test(field))
        warn(
          `spec.${field} of Certificate ${metadata.name} is ignored. If you need it, create the Secret ${spec.secretName} in --setup.`,
        );
    const signer =
      (await signerOf(certificate)) ?? (spec.isCA ? undefined : { ...authority, ca: authority.cert });
    const result = await sign(spec, signer, nowMs).catch((error: unknown) => {
      throw new UsageError(`cannot issue Certificate ${metadata.name}: ${errorMessage(error)}`);
    });
    issued.set(certificate, result);
    return result;
  }

  const secrets = new Map<string, Secret>();
  for (const certificate of certificates) {
    const { secretName: name, secretTemplate } = certificate.spec ?? {};
    const result = name !== undefined && (await issue(certificate));
    if (result)
      secrets.set(
        `${namespaceOf(certificate)}/${certificate.metadata.name}`,
        tlsSecret({ ...secretTemplate, name, namespace: namespaceOf(certificate) }, result),
      );
  }
  return secrets;
}

function readKeyPair({ data, stringData }: Secret): Issued | undefined {
  const [cert = '', key = '', ca = ''] = ['tls.crt', 'tls.key', 'ca.crt'].map(
    (name) => stringData?.[name] ?? Buffer.from(data?.[name] ?? '', 'base64').toString(),
  );
  return cert === '' || key === '' ? undefined : { cert, key, ca: ca || cert };
}

/** Creates a key and its certificate. Without a signer, the certificate is self-signed. */
async function sign(spec: CertificateSpec, signer: Issued | undefined, nowMs: number): Promise<Issued> {
  const x509 = x509Library();
  const key = await generateKey(spec.privateKey);
  const names = (
    [
      ['dns', spec.dnsNames],
      ['ip', spec.ipAddresses],
      ['url', spec.uris],
      ['email', spec.emailAddresses],
    ] as const
  ).flatMap(([type, values]) => (values ?? []).map((value) => ({ type, value })));
  const parts: CertificateSpec['subject'] = {
    ...spec.subject,
    commonName: spec.commonName ?? spec.secretName ?? '',
  };
  const subject = new x509.Name(
    Object.entries(SUBJECT_IDS).flatMap(([field, id]) =>
      [parts[field] ?? []].flat().map((value) => ({ [id]: [value] })),
    ),
  );
  const { digitalSignature, keyEncipherment, keyCertSign } = x509.KeyUsageFlags;
  const signingKey = await importSigningKey(signer === undefined ? key : createPrivateKey(signer.key));
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'der' });
  const issuer = signer && new x509.X509Certificate(signer.cert);
  const issuerKeyId = issuer?.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject,
      issuer: issuer?.subjectName ?? subject,
      notBefore: new Date(nowMs - DAY_MS),
      notAfter: new Date(nowMs + 365 * DAY_MS),
      publicKey,
      signingKey,
      signingAlgorithm: { name: signingKey.algorithm.name, hash: 'SHA-256' },
      extensions: [
        new x509.BasicConstraintsExtension(spec.isCA === true, undefined, true),
        new x509.KeyUsagesExtension(digitalSignature | keyEncipherment | (spec.isCA ? keyCertSign : 0), true),
        await x509.SubjectKeyIdentifierExtension.create(publicKey, false, globalThis.crypto),
        ...(issuerKeyId === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(issuerKeyId)]),
        ...(names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(names)]),
      ],
    },
    globalThis.crypto,
  );
  const cert = `${certificate.toString('pem')}\n`;
  // cert-manager's default encoding, "PKCS1", means SEC 1 for ECDSA keys and PKCS #8 for Ed25519 keys.
  const traditional =
    key.asymmetricKeyType === 'rsa' ? 'pkcs1' : key.asymmetricKeyType === 'ec' ? 'sec1' : 'pkcs8';
  const type = spec.privateKey?.encoding === 'PKCS8' ? 'pkcs8' : traditional;
  // Append the intermediate CAs, so that the root certificate is enough to verify the result.
  const chain = signer === undefined || signer.cert === signer.ca ? '' : signer.cert;
  return { cert: cert + chain, key: key.export({ type, format: 'pem' }).toString(), ca: signer?.ca ?? cert };
}

async function generateKey({
  algorithm = 'RSA',
  size,
}: CertificateSpec['privateKey'] = {}): Promise<KeyObject> {
  const generate = promisify(generateKeyPair);
  if (algorithm === 'RSA') return (await generate('rsa', { modulusLength: size ?? 2048 })).privateKey;
  if (algorithm === 'ECDSA') return (await generate('ec', { namedCurve: `P-${size ?? 256}` })).privateKey;
  if (algorithm === 'Ed25519') return (await generate('ed25519', {})).privateKey;
  throw new Error(`privateKey.algorithm must be RSA, ECDSA or Ed25519, not "${algorithm}"`);
}

function importSigningKey(key: KeyObject) {
  const algorithm =
    key.asymmetricKeyType === 'rsa'
      ? { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' }
      : key.asymmetricKeyType === 'ec'
        ? { name: 'ECDSA', namedCurve: CURVES[key.asymmetricKeyDetails?.namedCurve ?? ''] ?? '' }
        : { name: 'Ed25519' };
  return webcrypto.subtle.importKey('pkcs8', key.export({ type: 'pkcs8', format: 'der' }), algorithm, false, [
    'sign',
  ]);
}
