import type { CertificateRequest } from '@kubelab/api/x509';

type Requested = Omit<CertificateRequest, 'publicKey' | 'signatureProblem'>;

/**
 * The rules of the built-in signers for certificates (upstream: `pkg/apis/certificates` and
 * `pkg/controller/certificates/signer`).
 */
export interface Signer {
  readonly name: string;
  /** Returns the reason why this signer rejects the request, or undefined if the request is acceptable. */
  refusal(requested: Requested, usages: readonly string[]): string | undefined;
}

const NODES = 'system:nodes';
const NODE_PREFIX = 'system:node:';

export const signers: readonly Signer[] = [
  {
    name: 'kubernetes.io/kube-apiserver-client',
    refusal(_requested, usages) {
      const wrong = usages.find((usage) => !CLIENT_USAGES.includes(usage));
      if (wrong !== undefined) return `invalid usage for client certificate: ${wrong}`;
      return usages.includes('client auth')
        ? undefined
        : 'missing required usage for client certificate: client auth';
    },
  },
  {
    name: 'kubernetes.io/kube-apiserver-client-kubelet',
    refusal({ organizations, commonName, ...names }, usages) {
      if (!areNodes(organizations)) return WRONG_ORGANIZATION;
      if (names.dnsNames.length > 0) return 'DNS subjectAltNames are not allowed';
      if (names.emailAddresses.length > 0) return 'Email subjectAltNames are not allowed';
      if (names.ipAddresses.length > 0) return 'IP subjectAltNames are not allowed';
      if (names.uris.length > 0) return 'URI subjectAltNames are not allowed';
      if (!commonName.startsWith(NODE_PREFIX)) return WRONG_COMMON_NAME;
      return wrongUsages(usages, CLIENT_USAGES);
    },
  },
  {
    name: 'kubernetes.io/kubelet-serving',
    refusal({ organizations, commonName, ...names }, usages) {
      if (!areNodes(organizations)) return WRONG_ORGANIZATION;
      if (names.dnsNames.length + names.ipAddresses.length === 0)
        return 'DNS or IP subjectAltName is required';
      if (names.emailAddresses.length > 0) return 'Email subjectAltNames are not allowed';
      if (names.uris.length > 0) return 'URI subjectAltNames are not allowed';
      return (
        wrongUsages(usages, SERVER_USAGES) ??
        (commonName.startsWith(NODE_PREFIX) ? undefined : WRONG_COMMON_NAME)
      );
    },
  },
  { name: 'kubernetes.io/legacy-unknown', refusal: () => undefined },
];

const CLIENT_USAGES = ['client auth', 'digital signature', 'key encipherment'];
const SERVER_USAGES = ['digital signature', 'key encipherment', 'server auth'];
const WRONG_ORGANIZATION = `subject organization is not ${NODES}`;
const WRONG_COMMON_NAME = `subject common name does not begin with ${NODE_PREFIX}`;

function areNodes(organizations: readonly string[]): boolean {
  return organizations.length === 1 && organizations[0] === NODES;
}

/**
 * Returns an error message unless the usages match `wanted`. `key encipherment` is optional, because only RSA
 * keys support it.
 */
function wrongUsages(usages: readonly string[], wanted: readonly string[]): string | undefined {
  const isRight =
    usages.every((usage) => wanted.includes(usage)) &&
    wanted.every((usage) => usages.includes(usage) || usage === 'key encipherment');
  return isRight ? undefined : `usages did not match [${wanted.join(' ')}]`;
}
