import {
  type CertificateSigningRequest,
  type ClusterTrustBundle,
  errors,
  forbidden,
  type PodCertificateRequest,
  semanticEqual,
} from '@kubelab/api';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import { type Clock, errorMessage, rfc3339 } from '@kubelab/component-base';
import { type AdmissionPlugin, type Attributes, refused } from '../contracts/admission.ts';
import { type Authorizer, permission } from '../contracts/authorizer.ts';
import { changesOnlyOwners } from '../core/owner-changes.ts';

/** The signer of client certificates for the API server itself. */
const CLIENT_SIGNER = 'kubernetes.io/kube-apiserver-client';

const GROUP = 'certificates.k8s.io';

/**
 * Records the requesting user in a new CertificateSigningRequest, for the approver to check. This is not an
 * optional plugin, so it cannot be disabled.
 */
export const certificateRequester: AdmissionPlugin = {
  name: 'CertificateRequester',
  admit(attributes) {
    if (!isRequest(attributes) || attributes.operation !== 'CREATE' || attributes.object === undefined)
      return;
    const csr = attributes.object as CertificateSigningRequest;
    const { name, uid, groups, extra } = attributes.user;
    csr.spec = { ...csr.spec, username: name, groups: [...groups] };
    delete csr.spec.uid;
    delete csr.spec.extra;
    if (uid !== undefined) csr.spec.uid = uid;
    if (extra === undefined || Object.keys(extra).length === 0) return;
    csr.spec.extra = Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]]));
  },
};

/**
 * Fills in the condition timestamps that clients omit when they approve, deny or sign a
 * CertificateSigningRequest.
 */
export function certificateConditionTimes(clock: Clock): AdmissionPlugin {
  return {
    name: 'CertificateConditionTimes',
    admit(attributes) {
      if (!isRequest(attributes) || attributes.subresource === '' || attributes.object === undefined) return;
      const before = (attributes.old as CertificateSigningRequest | undefined)?.status?.conditions ?? [];
      const now = rfc3339(clock.now());
      for (const condition of (attributes.object as CertificateSigningRequest).status?.conditions ?? []) {
        const { type, status } = condition;
        const same = before.find((one) => one.type === type && one.status === status);
        condition.lastUpdateTime ??= now;
        condition.lastTransitionTime ??= same?.lastTransitionTime ?? now;
      }
    },
  };
}

/** Only users with the `approve` permission for the signer may approve a request. */
export function certificateApproval(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'CertificateApproval',
    async validate(attributes) {
      if (!isRequest(attributes) || attributes.subresource !== 'approval') return;
      const signer = (attributes.old as CertificateSigningRequest | undefined)?.spec.signerName ?? '';
      if (await isAllowedForSigner(signer, 'approve', attributes, authorizer)) return;
      const why = `user not permitted to approve requests with signerName ${JSON.stringify(signer)}`;
      throw refused(attributes, why);
    },
  };
}

/**
 * Only users with the `sign` permission for the signer may issue a request's certificate or mark the request
 * as failed.
 */
export function certificateSigning(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'CertificateSigning',
    async validate(attributes) {
      if (!isRequest(attributes) || attributes.subresource !== 'status') return;
      const csr = attributes.object as CertificateSigningRequest | undefined;
      const old = attributes.old as CertificateSigningRequest | undefined;
      const isSame =
        csr?.status?.certificate === old?.status?.certificate &&
        semanticEqual(csr?.status?.conditions, old?.status?.conditions);
      const signer = old?.spec.signerName ?? '';
      if (isSame || (await isAllowedForSigner(signer, 'sign', attributes, authorizer))) return;
      const why = `user not permitted to sign requests with signerName ${JSON.stringify(signer)}`;
      throw refused(attributes, why);
    },
  };
}

/** Only signers may set the status of a PodCertificateRequest. This check cannot be disabled. */
export function podCertificateSigning(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'PodCertificateSigning',
    async validate(attributes) {
      const { resource, subresource, user, object, old } = attributes;
      if (resource.resource !== 'podcertificaterequests' || subresource !== 'status') return;
      const request = object as PodCertificateRequest;
      const { spec, status } = old as PodCertificateRequest;
      if (resource.group !== GROUP || semanticEqual(request.status, status)) return;
      if (await isAllowedForSigner(spec.signerName, 'sign', attributes, authorizer)) return;
      const names = [user.name, spec.signerName].map((name) => JSON.stringify(name));
      const detail = `User ${names[0]} is not permitted to "sign" for signer ${names[1]}`;
      throw errors.invalid(resource, request.metadata.name, [forbidden('spec.signerName', detail)]);
    },
  };
}

/** Only users with the `attest` permission for a signer may write its ClusterTrustBundles. */
export function clusterTrustBundleAttest(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'ClusterTrustBundleAttest',
    async validate(attributes) {
      const { resource, operation, object, old } = attributes;
      if (resource.group !== GROUP || resource.resource !== 'clustertrustbundles') return;
      if (operation === 'DELETE' || object === undefined) return;
      const signer = (object as ClusterTrustBundle).spec.signerName;
      if (!signer || (old !== undefined && changesOnlyOwners(object, old))) return;
      if (await isAllowedForSigner(signer, 'attest', attributes, authorizer)) return;
      throw refused(attributes, `user not permitted to attest for signerName ${JSON.stringify(signer)}`);
    },
  };
}

/** Rejects requests for an API server client certificate in the group `system:masters`. */
export const certificateSubjectRestriction: AdmissionPlugin = {
  name: 'CertificateSubjectRestriction',
  validate(attributes) {
    const { operation, subresource, object } = attributes;
    if (!isRequest(attributes) || operation !== 'CREATE' || subresource !== '') return;
    const { request, signerName } = (object as CertificateSigningRequest).spec;
    if (signerName !== CLIENT_SIGNER) return;
    let organizations: readonly string[];
    try {
      ({ organizations } = certificateRequestOfPem(Buffer.from(request, 'base64').toString('latin1')));
    } catch (error) {
      throw refused(attributes, `failed to parse CSR: ${errorMessage(error)}`);
    }
    if (organizations.includes('system:masters'))
      throw refused(attributes, `use of ${CLIENT_SIGNER} signer with system:masters group is not allowed`);
  },
};

function isRequest({ resource }: Attributes): boolean {
  return resource.group === GROUP && resource.resource === 'certificatesigningrequests';
}

/** Whether the user has the permission for this signer or for its whole domain. */
async function isAllowedForSigner(
  signer: string,
  verb: string,
  { user }: Attributes,
  authorizer: Authorizer,
): Promise<boolean> {
  const domain = `${signer.split('/', 1)[0] ?? ''}/*`;
  for (const name of [signer, domain]) {
    const request = permission(user, verb, { group: GROUP, version: '*', resource: 'signers', name });
    if ((await authorizer.authorize(request)).allowed) return true;
  }
  return false;
}
