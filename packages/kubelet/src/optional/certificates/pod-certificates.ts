/**
 * Obtains and rotates the keys and certificates for `podCertificate` sources. For each source, the kubelet
 * generates a key and creates a PodCertificateRequest, and a signer writes the certificate to its status.
 *
 * It needs no watch or timer, because each sync of the pod calls `credentials`, which takes the next step.
 * A pod that waits for a volume syncs at least every 10 s, and a running pod every minute. After a restart,
 * the kubelet requests new certificates, and the volumes keep their files until those are issued.
 *
 * In Kubernetes: pkg/kubelet/podcertificate.
 */
import { PodCertificateRequest, ServiceAccount } from '@kubelab/api';
import { pemBlocks } from '@kubelab/api/x509';
import { errorMessage, gauge } from '@kubelab/component-base';
import { pemText } from '@kubelab/pki/keys';
import { createStubRequest } from '@kubelab/pki/new-request';
import type { KubeletContext } from '../../context.ts';
import type { PodObject } from '../../core/types.ts';
import { retryForbidden } from '../../objects/retry-forbidden.ts';
import type { Credentials, PodCertificateSource } from '../../volumes/payloads.ts';

type Deps = Pick<
  KubeletContext,
  'client' | 'clock' | 'event' | 'log' | 'metrics' | 'nodeName' | 'nodes' | 'random'
>;

const STATES = gauge('kubelet_podcertificate_states', 'Projected pod certificates, by signer and state.', [
  'signer_name',
  'state',
]);

/** A signer usually answers at once, so the kubelet checks a new request after each of these pauses. */
const ANSWER_PAUSES_MS = [50, 100, 200, 400, 800];
/** Spreads the rotations of pods that started together. */
const JITTER_MS_MAX = 5 * 60_000;
const OVERDUE_MS = 10 * 60_000;
const WARNINGS: Readonly<Record<string, readonly [reason: string, message: string]>> = {
  overdue_for_refresh: ['CertificateOverdueForRefresh', 'PodCertificate refresh overdue'],
  expired: ['CertificateExpired', 'PodCertificate expired'],
};

export class PodCertificates {
  readonly #deps: Deps;
  /** Keyed by the pod's UID, and then by the source's ID. */
  readonly #pods = new Map<string, Map<string, PodCertificate>>();

  constructor(deps: Deps) {
    this.#deps = deps;
    deps.metrics.onScrape((scrape) => {
      for (const sources of this.#pods.values())
        for (const { source, state } of sources.values())
          scrape.add(STATES, { signer_name: source.signerName, state });
    });
  }

  credentials(pod: PodObject, id: string, source: PodCertificateSource): Promise<Credentials> {
    return this.#pods
      .getOrInsertComputed(pod.metadata.uid, () => new Map())
      .getOrInsertComputed(id, () => new PodCertificate(this.#deps, pod, source))
      .credentials();
  }

  release(podUid: string): void {
    this.#pods.delete(podUid);
  }
}

/** The certificate of one source. */
class PodCertificate {
  readonly source: PodCertificateSource;
  readonly #deps: Deps;
  readonly #pod: PodObject;
  #issued: (Credentials & { readonly refreshAtMs: number; readonly notAfterMs: number }) | undefined;
  /** The request that no signer has answered yet. */
  #pending: { readonly name: string; readonly key: string } | undefined;
  /** A request that was denied or has failed is not repeated. */
  #refusal: { readonly state: string; readonly why: string } | undefined;
  #step: Promise<void> | undefined;
  #reportedState = '';

  constructor(deps: Deps, pod: PodObject, source: PodCertificateSource) {
    this.#deps = deps;
    this.#pod = pod;
    this.source = source;
  }

  get state(): string {
    const nowMs = this.#deps.clock.now();
    if (this.#refusal !== undefined) return this.#refusal.state;
    if (this.#issued === undefined) return 'not_yet_issued';
    if (nowMs > this.#issued.notAfterMs) return 'expired';
    return nowMs > this.#issued.refreshAtMs + OVERDUE_MS ? 'overdue_for_refresh' : 'fresh';
  }

  /** Returns the newest credentials. During a rotation, those are the old ones, even if they have expired. */
  async credentials(): Promise<Credentials> {
    try {
      await (this.#step ??= this.#takeStep().finally(() => (this.#step = undefined)));
    } catch (error) {
      if (this.#issued === undefined) throw error;
      const { namespace, name } = this.#pod.metadata;
      this.#deps.log.warn('failed to rotate a pod certificate', {
        namespace,
        pod: name,
        err: errorMessage(error),
      });
    }

    const { state } = this;
    const warning = WARNINGS[state];
    if (warning !== undefined && state !== this.#reportedState)
      this.#deps.event(this.#pod, 'Warning', ...warning);
    this.#reportedState = state;

    if (this.#refusal !== undefined)
      throw new Error(`PodCertificateRequest was permanently ${state}: ${this.#refusal.why}`);
    if (this.#issued === undefined) throw new Error('credential bundle is not issued yet');
    return this.#issued;
  }

  async #takeStep(): Promise<void> {
    const { clock } = this.#deps;
    await this.#checkRequest();
    const isDue = clock.now() >= (this.#issued?.refreshAtMs ?? 0);
    if (!isDue || this.#pending !== undefined || this.#refusal !== undefined) return;

    await this.#createRequest();
    for (const pauseMs of ANSWER_PAUSES_MS) {
      await clock.sleep(pauseMs);
      await this.#checkRequest();
      if (this.#pending === undefined) return;
    }
  }

  async #createRequest(): Promise<void> {
    const { client, clock, nodeName, nodes } = this.#deps;
    const { namespace, name, uid } = this.#pod.metadata;
    const { serviceAccountName = 'default' } = this.#pod.spec;
    const { signerName, keyType, maxExpirationSeconds, userAnnotations } = this.source;
    const node = nodes.get(nodeName);
    if (node === undefined) throw new Error(`node "${nodeName}" not found`);
    const account = await retryForbidden(clock, () =>
      client.get(ServiceAccount, { namespace, name: serviceAccountName }),
    );

    const { request, key } = await createStubRequest(keyType);
    const { metadata } = await client.create(PodCertificateRequest, {
      metadata: {
        namespace,
        generateName: 'req-',
        ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }],
      },
      spec: {
        signerName,
        podName: name,
        podUID: uid,
        serviceAccountName,
        serviceAccountUID: account.metadata.uid,
        nodeName,
        nodeUID: node.metadata.uid,
        maxExpirationSeconds,
        stubPKCS10Request: request.toString('base64'),
        unverifiedUserAnnotations: userAnnotations,
      },
    });
    this.#pending = { name: metadata.name, key };
  }

  /** Reads the pending request, and records the signer's answer. A deleted request is forgotten. */
  async #checkRequest(): Promise<void> {
    if (this.#pending === undefined) return;
    const { client, event, nodeName, random } = this.#deps;
    const { name, key } = this.#pending;
    const { namespace } = this.#pod.metadata;

    // Use a list, because a node that gets a deleted request receives Forbidden instead of NotFound.
    const fieldSelector = `metadata.name=${name},spec.nodeName=${nodeName}`;
    const [request] = (await client.list(PodCertificateRequest, { namespace, fieldSelector })).items;
    const {
      conditions = [],
      certificateChain = '',
      beginRefreshAt = '',
      notAfter = '',
    } = request?.status ?? {};
    // Validation allows only one condition: Issued, Denied or Failed.
    const [answer] = conditions;
    if (request === undefined || answer !== undefined) this.#pending = undefined;
    if (answer === undefined) return;

    if (answer.type === 'Issued') {
      this.#issued = {
        key,
        chain: Array.from(pemBlocks(certificateChain), ({ bytes }) => pemText('CERTIFICATE', bytes)).join(''),
        refreshAtMs: Date.parse(beginRefreshAt) + random.float() * JITTER_MS_MAX,
        notAfterMs: Date.parse(notAfter),
      };
      return;
    }
    const details = [
      `reason=${JSON.stringify(answer.reason)}`,
      `message=${JSON.stringify(answer.message ?? '')}`,
    ];
    this.#refusal = { state: answer.type.toLowerCase(), why: details.join(' ') };
    const outcome = answer.type === 'Denied' ? 'was denied' : 'failed';
    event(
      this.#pod,
      'Warning',
      answer.type,
      `PodCertificateRequest ${namespace}/${name} ${outcome}, ${details.join(', ')}`,
    );
  }
}
