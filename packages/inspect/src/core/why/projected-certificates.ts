/** Explains why a pod's projected volume lacks a trust bundle or the pod's own certificate. */
import type {
  ClusterTrustBundle,
  ClusterTrustBundleProjection,
  Pod,
  PodCertificateRequest,
} from '@kubelab/api';
import { labelSelectorMatcher } from '@kubelab/api/labels';
import {
  because,
  conditionText,
  eventText,
  type Explanation,
  kubectlIn,
  nameOf,
  newestFirst,
  some,
} from './facts.ts';
import { POD_CERTIFICATE_REQUESTS, TRUST_BUNDLES } from './kinds.ts';
import type { Lookup } from './rules.ts';

/** A signer that is running answers within this time. */
const SIGNING_MS = 10_000;

/** The result only applies while the pod is waiting for its volumes. */
export async function whyNoCertificates(pod: Pod, look: Lookup): Promise<Explanation | undefined> {
  const { volumes = [], containers, initContainers = [] } = pod.spec;
  const mounted = [...initContainers, ...containers].flatMap(({ volumeMounts = [] }) =>
    volumeMounts.map(({ name }) => name),
  );
  const sources = volumes.flatMap(({ name, projected }) =>
    mounted.includes(name) ? (projected?.sources ?? []) : [],
  );

  for (const { clusterTrustBundle } of sources) {
    if (clusterTrustBundle === undefined || clusterTrustBundle.optional === true) continue;
    const found = await whyNoBundle(pod, clusterTrustBundle, look);
    if (found !== undefined) return found;
  }
  const count = sources.filter(({ podCertificate }) => podCertificate !== undefined).length;
  return count === 0 ? undefined : whyNotIssued(pod, count, look);
}

async function whyNoBundle(
  pod: Pod,
  { name, signerName, labelSelector }: ClusterTrustBundleProjection,
  look: Lookup,
): Promise<Explanation | undefined> {
  const bundles = await look.cluster.list<ClusterTrustBundle>(TRUST_BUNDLES);
  const missing = (what: string, evidence: string | undefined, next: string) =>
    because('trust-bundle', `Pod ${nameOf(pod)} needs ${what}.`, [evidence], next);

  if (name !== undefined) {
    if (bundles.some((bundle) => nameOf(bundle) === name)) return undefined;
    const similar = await look.cluster.similar(TRUST_BUNDLES, name);
    const next =
      similar === undefined
        ? 'Create it. The pod then starts by itself.'
        : `Correct the name in the pod's spec if you meant ${similar}. Otherwise, create ${name}.`;
    return missing(`the ClusterTrustBundle ${name}, which does not exist`, undefined, next);
  }

  const selector = labelSelectorMatcher(labelSelector);
  const ofSigner = bundles.filter(({ spec }) => spec.signerName === signerName);
  if (ofSigner.some(({ metadata }) => selector.matches(metadata.labels))) return undefined;
  const what = `a ClusterTrustBundle of the signer ${signerName}`;
  if (labelSelector === undefined)
    return missing(
      `${what}, but a source without a \`labelSelector\` matches none`,
      undefined,
      "Add `labelSelector: {}` to the source, which selects all of the signer's bundles.",
    );
  if (ofSigner.length === 0) {
    const signers = [...new Set(bundles.flatMap(({ spec }) => spec.signerName || []))];
    return missing(
      `${what}, which has none`,
      `signers with bundles: ${some(signers) || 'none'}`,
      'Create one, or correct `signerName`.',
    );
  }
  const next = `Compare \`labelSelector\` with ${kubectlIn(undefined, 'get', 'clustertrustbundles', '--show-labels')}.`;
  return missing(
    `${what}, but its \`labelSelector\` matches none`,
    `the signer's bundles: ${some(ofSigner.map(nameOf))}`,
    next,
  );
}

/** `count` is the number of the pod's `podCertificate` sources. Older requests than theirs are obsolete. */
async function whyNotIssued(pod: Pod, count: number, look: Lookup): Promise<Explanation | undefined> {
  const requests = (await look.list<PodCertificateRequest>(POD_CERTIFICATE_REQUESTS))
    .filter(({ spec }) => spec.podUID === pod.metadata.uid)
    .toSorted(newestFirst)
    .slice(0, count);
  const refusal = (type: string, signer: string, evidence: string | undefined) =>
    because(
      'signer',
      `Pod ${nameOf(pod)} has no certificate, because ${signer} ${type === 'denied' ? 'denied its request' : 'failed to issue one'}.`,
      [evidence],
      'Fix what the signer reports, and recreate the pod. The kubelet does not repeat the request.',
    );

  for (const { spec, status } of requests) {
    const [answer] = status?.conditions ?? [];
    if (answer !== undefined && answer.type !== 'Issued')
      return refusal(answer.type.toLowerCase(), `the signer ${spec.signerName}`, conditionText(answer));
  }

  const pending = requests.find(({ status }) => !status?.conditions?.length);
  if (pending !== undefined) {
    const found = because(
      'signer',
      `Pod ${nameOf(pod)} is waiting for a certificate from the signer ${pending.spec.signerName}, which has not answered.`,
      [`PodCertificateRequest ${nameOf(pending)} is pending`],
      'kubelab has no built-in signer for pod certificates. Check that your signer is running, and that it may `sign` for this name.',
    );
    return look.nowMs - Date.parse(pod.metadata.creationTimestamp) < SIGNING_MS
      ? { ...found, weight: 'pending' }
      : found;
  }

  // Requests are deleted after 15 minutes, but the kubelet keeps reporting a refusal.
  const event = look.events.find(({ reason }) => reason === 'FailedMount');
  const [, type] = /PodCertificateRequest was permanently (\w+)/.exec(event?.message ?? '') ?? [];
  return type === undefined ? undefined : refusal(type, 'its signer', eventText(event));
}
