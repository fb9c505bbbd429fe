/**
 * Issues the certificates that the operator's manifests need. Normally cert-manager or a Job would issue
 * them, but neither runs in a crash test.
 */
import type { KubeObject, Secret, Service } from '@kubelab/api';
import { realClock } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { base64, issueCertificates, tlsSecret } from './cert-manager.ts';
import { type Callback, callbacksOf, hasBundle, type OperatorSpec, selects } from './operator-spec.ts';

type SecretRef = Pick<Secret['metadata'], 'name' | 'namespace'>;

export interface Certificates {
  /** These Secrets are created after the setup step, unless that step has already created them. */
  readonly secrets: readonly Secret[];
  /** For each object that asks cert-manager for its `caBundle`, the Secret whose `ca.crt` it gets. */
  readonly caSecrets: ReadonlyMap<KubeObject, SecretRef>;
  readonly warnings: readonly string[];
}

const INJECT_FROM_CERTIFICATE = 'cert-manager.io/inject-ca-from';
const INJECT_FROM_SECRET = 'cert-manager.io/inject-ca-from-secret';
const INJECT_FROM_API_SERVER = 'cert-manager.io/inject-apiserver-ca';
/** Matches the usual names of Secrets and volumes that hold serving certificates. */
export const CERTIFICATE_NAME = /cert|tls/i;

/**
 * Returns the certificate Secrets that the manifests lack, and fills in the `caBundle` fields that kubelab's
 * own CA is needed for.
 */
export async function provideCertificates(
  objects: readonly KubeObject[],
  { workload, namespace }: OperatorSpec,
): Promise<Certificates> {
  const nowMs = realClock.now();
  const authority = await createAuthority('kubelab-crashtest-webhooks', nowMs);
  const warnings: string[] = [];
  const warn = (line: string) => void warnings.push(line);
  const requested = await issueCertificates(objects, { namespace, authority, nowMs, warn });
  const secrets = [...requested.values()];
  const exists = (name: string) =>
    [...objects, ...secrets].some(({ kind, metadata }) => kind === 'Secret' && metadata.name === name);

  const { metadata, spec } = workload.spec.template;
  const services = objects
    .filter((one) => one.kind === 'Service' && selects(one as Service, metadata?.labels))
    .map((one) => one.metadata.name);
  const dnsNames = services.flatMap((name) => [
    `${name}.${namespace}.svc`,
    `${name}.${namespace}.svc.cluster.local`,
  ]);
  // Only provide required Secrets, because the pod cannot start without them. The operator may create an
  // optional one itself.
  for (const { name: volume, secret: { secretName: name, optional } = {} } of spec?.volumes ?? [])
    if (
      name !== undefined &&
      optional !== true &&
      !exists(name) &&
      dnsNames.length > 0 &&
      CERTIFICATE_NAME.test(volume + name)
    ) {
      const request = { commonName: name, dnsNames, usages: ['server', 'client'] } as const;
      const issued = await issueCertificate(authority, request, nowMs);
      secrets.push(tlsSecret({ name, namespace }, { ...issued, ca: authority.cert }));
    }

  const caSecrets = new Map<KubeObject, SecretRef>();
  for (const object of objects.filter((one) => callbacksOf(one).length > 0)) {
    const annotations = object.metadata.annotations ?? {};
    const [certificate, secret] = [annotations[INJECT_FROM_CERTIFICATE], annotations[INJECT_FROM_SECRET]];
    const source =
      requested.get(certificate ?? '')?.metadata ??
      (secret === undefined ? undefined : parseRef(secret, namespace));
    if (source !== undefined) caSecrets.set(object, source);
    else if (annotations[INJECT_FROM_API_SERVER] === 'true')
      warn(
        `${INJECT_FROM_API_SERVER} on ${object.kind} ${object.metadata.name} is ignored. Use ${INJECT_FROM_SECRET} instead.`,
      );
    // An annotated object gets kubelab's CA until its Secret has been read. It keeps that CA if the
    // annotation is only a placeholder.
    const isUnclaimed = (callback: Callback) =>
      ((certificate ?? secret) !== undefined && secrets.length > 0) ||
      (secrets.length > requested.size &&
        !hasBundle(callback) &&
        services.includes(callback.service?.name ?? ''));
    setBundle(callbacksOf(object).filter(isUnclaimed), base64(authority.cert));
  }
  return { secrets, caSecrets, warnings };
}

export function setBundle(callbacks: readonly Callback[], caBundle: string): void {
  for (const callback of callbacks)
    if (!('insecureSkipTLSVerify' in callback && callback.insecureSkipTLSVerify))
      callback.caBundle = caBundle;
}

function parseRef(text: string, defaultNamespace: string): SecretRef {
  const [name = '', namespace = defaultNamespace] = text.split('/').reverse();
  return { name, namespace };
}
