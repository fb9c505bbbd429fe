/**
 * CertificateSigningRequest approver — approves the client certificates of kubelets automatically, if RBAC
 * allows the requester to have one.
 * Reads: certificatesigningrequests, nodes (cache).
 * Writes: certificatesigningrequests/approval, subjectaccessreviews.
 */
import { CertificateSigningRequest, Node, type SubjectAccessReview } from '@kubelab/api';
import { certificateRequestOfPem } from '@kubelab/api/x509';
import { type ControllerDeps, type ControllerSpec, done } from '@kubelab/client';
import { rfc3339 } from '@kubelab/component-base';
import type { ControllerManagerFlags } from '../flags.ts';
import type { Cached } from '../shared/objects.ts';
import { enqueueSelf } from '../shared/watching.ts';
import { signers } from './signers.ts';
import { isDecided, withCondition } from './state.ts';

const KUBELET_CLIENT = 'kubernetes.io/kube-apiserver-client-kubelet';
const KUBELET_SERVING = 'kubernetes.io/kubelet-serving';

/** A CSR for a serving certificate that cannot be approved yet is checked again until it is this old. */
const NEW_MS = 60_000;

export function approvingController(
  { client, informers, clock }: ControllerDeps,
  flags: Pick<ControllerManagerFlags, 'approve-kubelet-serving-certificates'>,
): ControllerSpec {
  // Upstream does not auto-approve serving certificates; an administrator has to approve them.
  const approvesServing = flags['approve-kubelet-serving-certificates'];
  const requests = informers.of(CertificateSigningRequest);
  const nodes = informers.of(Node);
  return {
    name: 'certificatesigningrequest-approving-controller',
    workers: 2,
    watch: (enqueue) => enqueueSelf(requests, enqueue),
    async reconcile(name) {
      const request = requests.get(name);
      if (request === undefined || request.status?.certificate || isDecided(request)) return done;
      const { signerName } = request.spec;
      const isServing = signerName === KUBELET_SERVING && approvesServing;
      let why = isServing ? reasonForServing(request) : undefined;
      if (signerName === KUBELET_CLIENT) why = await reasonForClient(request);
      // Check a recently created request again later. A node that has just joined may send its request before
      // the node's addresses have reached all caches.
      if (why === undefined && isServing && isNew(request)) return { requeueAfterMs: 1000 };
      if (why === undefined) return done;
      const condition = { type: 'Approved', reason: 'AutoApproved', message: why };
      const approved = withCondition(request, condition, rfc3339(clock.now()));
      await client.update(CertificateSigningRequest, approved, { subresource: 'approval' });
      return done;
    },
  };

  function isNew({ metadata }: Cached<CertificateSigningRequest>): boolean {
    return clock.now() - Date.parse(metadata.creationTimestamp ?? '') < NEW_MS;
  }

  async function reasonForClient(request: Cached<CertificateSigningRequest>): Promise<string | undefined> {
    const requested = requestedBy(request);
    if (requested === undefined) return undefined;
    // Check for a renewal first, because a kubelet that renews its own certificate does not need the broader
    // `nodeclient` permission.
    const isOwn = requested.commonName === request.spec.username;
    if (isOwn && (await mayCreate(request, 'selfnodeclient')))
      return 'Auto approving self kubelet client certificate after SubjectAccessReview.';
    if (await mayCreate(request, 'nodeclient'))
      return 'Auto approving kubelet client certificate after SubjectAccessReview.';
    return undefined;
  }

  function reasonForServing(request: Cached<CertificateSigningRequest>): string | undefined {
    const requested = requestedBy(request);
    if (requested === undefined || requested.commonName !== request.spec.username) return undefined;
    const name = requested.commonName.slice('system:node:'.length);
    const addresses = nodes.get(name)?.status?.addresses ?? [];
    const own = new Set([name, 'localhost', '127.0.0.1', '::1', ...addresses.map(({ address }) => address)]);
    const isOwn = [...requested.dnsNames, ...requested.ipAddresses].every((one) => own.has(one));
    return isOwn ? "Auto approving kubelet serving certificate for the node's own addresses." : undefined;
  }

  /** Parses the certificate request. Returns undefined if the signer would reject it. */
  function requestedBy({ spec }: Cached<CertificateSigningRequest>) {
    try {
      const requested = certificateRequestOfPem(Buffer.from(spec.request, 'base64').toString('latin1'));
      const signer = signers.find(({ name }) => name === spec.signerName);
      return signer?.refusal(requested, spec.usages ?? []) === undefined ? requested : undefined;
    } catch {
      // Do not auto-approve it. If someone approves it manually, the signer reports the problem in its
      // status.
      return undefined;
    }
  }

  async function mayCreate(
    { spec }: Cached<CertificateSigningRequest>,
    subresource: string,
  ): Promise<boolean> {
    const resource = 'certificatesigningrequests';
    const review = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: {
        user: spec.username,
        uid: spec.uid,
        groups: spec.groups,
        extra: spec.extra,
        resourceAttributes: { group: 'certificates.k8s.io', resource, subresource, verb: 'create' },
      },
    };
    const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
    return (await client.raw<SubjectAccessReview>('create', path, review)).status?.allowed === true;
  }
}
