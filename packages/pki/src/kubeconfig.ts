import { createPrivateKey, X509Certificate } from 'node:crypto';
import { attempt } from '@kubelab/component-base';
import type { KeyPair } from './authority.ts';

/** The user's credentials: a certificate with its key, the path of a file that holds both, or a token. */
type Credentials =
  { readonly client: KeyPair } | { readonly certificateFile: string } | { readonly token: string };

interface ClusterAccess {
  /** The name of the cluster. */
  readonly cluster: string;
  readonly server: string;
  readonly user: string;
  /** The default is `user@cluster`. */
  readonly context?: string | undefined;
  /** The CA certificate in PEM. Without one, the system's CAs are trusted. */
  readonly ca?: string | undefined;
  readonly namespace?: string;
  /** The name to verify in the server's certificate, if it is not the host of the URL. */
  readonly tlsServerName?: string | undefined;
}

interface AdminAccess {
  readonly lab: string;
  readonly publicServer: string;
  readonly context?: string | undefined;
}

export type KubeconfigInput = ClusterAccess & Credentials;

/**
 * Returns a kubeconfig with all certificates and keys embedded. It is formatted as JSON, which is valid YAML
 * but can be read without a YAML parser.
 */
export function kubeconfigText(input: KubeconfigInput): string {
  const { context = `${input.user}@${input.cluster}` } = input;
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': context,
    clusters: [
      {
        name: input.cluster,
        cluster: {
          server: input.server,
          ...(input.ca === undefined ? {} : { 'certificate-authority-data': base64(input.ca) }),
          'tls-server-name': input.tlsServerName,
        },
      },
    ],
    users: [{ name: input.user, user: userFields(input) }],
    contexts: [
      { name: context, context: { cluster: input.cluster, user: input.user, namespace: input.namespace } },
    ],
  };
  return `${JSON.stringify(config, undefined, 2)}\n`;
}

/** Returns the kubeconfig of a lab's administrator. */
export function adminKubeconfigText(
  { lab, publicServer, context = `kubernetes-admin@${lab}` }: AdminAccess,
  ca: string,
  client: KeyPair,
): string {
  const [user = context, cluster = context] = context.split('@');
  return kubeconfigText({ cluster, server: publicServer, user, context, ca, client });
}

/**
 * Copies the certificate and key from the kubeconfig `fresh` over each pair that its CA has issued to the
 * same subject. Only those values change, so `text` keeps its format, and its entries may have any names.
 */
export function withRenewedCredentials(text: string, fresh: string): string {
  const [[ca], [cert], [key]] = [
    embedded(fresh, 'certificate-authority'),
    embedded(fresh, 'client-certificate'),
    embedded(fresh, 'client-key'),
  ];
  const subject = issuedBy(ca, cert)?.subject;
  if (subject === undefined || cert === undefined || key === undefined) return text;

  let renewed = text;
  for (const oldCert of embedded(text, 'client-certificate')) {
    const old = issuedBy(ca, oldCert);
    if (old?.subject !== subject) continue;
    const isItsKey = (data: string) => attempt(() => old.checkPrivateKey(createPrivateKey(decoded(data))));
    for (const oldKey of embedded(text, 'client-key').filter(isItsKey))
      renewed = renewed.replaceAll(oldCert, cert).replaceAll(oldKey, key);
  }
  return renewed;
}

/** Returns the certificate if the CA has signed it. Both are in Base64, as in a kubeconfig. */
export function issuedBy(ca = '', cert = ''): X509Certificate | undefined {
  return attempt(() => {
    const parsed = new X509Certificate(decoded(cert));
    return parsed.verify(new X509Certificate(decoded(ca)).publicKey) ? parsed : undefined;
  });
}

/** Returns the values of a `-data` field in YAML or JSON. */
function embedded(text: string, field: string): string[] {
  const pattern = new RegExp(`${field}-data["']?\\s*:[\\s>|"'-]*([\\w+/=]+)`, 'g');
  return [...text.matchAll(pattern)].map(([, data = '']) => data);
}

const decoded = (data: string) => Buffer.from(data, 'base64');

function userFields(credentials: Credentials): Readonly<Record<string, string>> {
  if ('token' in credentials) return { token: credentials.token };
  if ('certificateFile' in credentials) {
    const { certificateFile } = credentials;
    return { 'client-certificate': certificateFile, 'client-key': certificateFile };
  }
  const { cert, key } = credentials.client;
  return { 'client-certificate-data': base64(cert), 'client-key-data': base64(clientKeyPem(key)) };
}

/**
 * Converts an EC key from PKCS #8 to SEC 1, the format that k3s uses. Any other text is returned unchanged.
 * The conversion is needed because the fabric8 Java client detects a key's type from its PEM label, and
 * treats every PKCS #8 key as RSA.
 */
export function clientKeyPem(pem: string): string {
  const key = pem.startsWith('-----BEGIN PRIVATE KEY-----')
    ? attempt(() => createPrivateKey(pem))
    : undefined;
  return key?.asymmetricKeyType === 'ec' ? key.export({ type: 'sec1', format: 'pem' }).toString() : pem;
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
