/** Restricts a kubelet to requesting certificates for itself and for the pods on its node. */
import {
  type CertificateSigningRequest,
  isMirrorPod,
  Node,
  Pod,
  type PodCertificateRequest,
  ServiceAccount,
} from '@kubelab/api';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import { errorMessage } from '@kubelab/component-base';
import { type Attributes, refused } from '../contracts/admission.ts';
import { type Authorizer, permission } from '../contracts/authorizer.ts';
import type { Lookup } from '../objects/lookup.ts';

const KUBELET_SIGNERS = new Set([
  'kubernetes.io/kubelet-serving',
  'kubernetes.io/kube-apiserver-client-kubelet',
]);

/**
 * Checks that the common name in a kubelet's CSR is `system:node:<node>`. The signer validates the rest of
 * the request.
 */
export function nodeCertificateRequest(attributes: Attributes, node: string): void {
  if (attributes.operation !== 'CREATE') return;
  const { signerName, request } = (attributes.object as CertificateSigningRequest).spec;
  if (!KUBELET_SIGNERS.has(signerName)) return;
  let commonName: string | undefined;
  try {
    ({ commonName } = certificateRequestOfPem(Buffer.from(request, 'base64').toString('latin1')));
  } catch (error) {
    throw refused(attributes, `unable to parse csr: ${errorMessage(error)}`);
  }
  if (commonName !== `system:node:${node}`)
    throw refused(attributes, `can only create a node CSR with CN=system:node:${node}`);
}

export interface NodeDeps {
  readonly lookup: Lookup;
  readonly authorizer: Authorizer;
}

/**
 * Checks that a PodCertificateRequest references a pod on the requesting node, and matches that pod's actual
 * identity.
 */
export async function podCertificateRequest(
  attributes: Attributes,
  node: string,
  { lookup, authorizer }: NodeDeps,
): Promise<void> {
  const { operation, subresource, namespace } = attributes;
  if (operation !== 'CREATE') throw refused(attributes, `unexpected operation ${operation}`);
  if (subresource !== '') throw refused(attributes, `unexpected subresource ${subresource}`);
  const { spec } = attributes.object as PodCertificateRequest;
  if (spec.nodeName !== node) {
    const named = `PodCertificateRequest.Spec.NodeName="${spec.nodeName}"`;
    throw refused(attributes, `${named}, which is not the requesting node "${node}"`);
  }
  const podKey = `${namespace}/${spec.podName}`;
  const differs = (what: string) =>
    refused(
      attributes,
      `PodCertificateRequest for pod "${podKey}" names ${what} that differs from the running one`,
    );
  if ((await lookup.fresh(Node, node, ({ metadata }) => metadata.uid === spec.nodeUID)) === undefined)
    throw differs(`node UID "${spec.nodeUID}"`);
  const pod = await lookup.fresh(Pod, podKey, ({ metadata }) => metadata.uid === spec.podUID);
  if (pod === undefined) throw differs(`pod UID "${spec.podUID}"`);
  if (pod.spec.nodeName !== node)
    throw refused(
      attributes,
      `pod "${podKey}" is not running on node "${node}" named in the PodCertificateRequest`,
    );
  if (isMirrorPod(pod)) throw refused(attributes, `pod "${podKey}" is a mirror pod`);
  if (pod.spec.serviceAccountName !== spec.serviceAccountName)
    throw differs(`serviceAccountName "${spec.serviceAccountName}"`);
  const account = await lookup.fresh(
    ServiceAccount,
    `${namespace}/${spec.serviceAccountName}`,
    ({ metadata }) => metadata.uid === spec.serviceAccountUID,
  );
  if (account === undefined) throw differs(`service account UID "${spec.serviceAccountUID}"`);
  const sources = (pod.spec.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  if (sources.some(({ podCertificate }) => podCertificate?.signerName === spec.signerName)) return;
  const request = permission(attributes.user, 'request-serviceaccounts-podcertificate-signer', {
    group: 'certificates.k8s.io',
    version: attributes.resource.version,
    // Replace slashes with colons, because resource names in RBAC rules cannot contain slashes.
    resource: spec.signerName.replaceAll('/', ':'),
    namespace,
    name: spec.serviceAccountName,
  });
  if ((await authorizer.authorize(request)).allowed) return;
  const volume = `a podCertificate projected volume for signer "${spec.signerName}"`;
  throw refused(attributes, `pod "${podKey}" does not mount ${volume}`);
}
