/**
 * Issues the certificates that the operator's manifests need. Normally cert-manager or a Job would issue them, but neither runs in a crash
 * test.
 */
import type { KubeObject, Secret, Service } from '@kubelab/api';
import { realClock } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { callbacksOf, hasBundle, type OperatorSpec, selects } from './operator-spec.ts';

interface Certificate extends KubeObject {
  readonly spec?: {
    readonly secretName?: string;
    readonly commonName?: string;
    readonly dnsNames?: string[];
    readonly ipAddresses?: string[];
  };
}

const INJECTS_CA = 'cert-manager.io/inject-ca-from';
/** Matches the usual names of Secrets and volumes that hold serving certificates. */
export const CERTIFICATE_NAME = /cert|tls/i;
const base64 = (text: string) => Buffer.from(text).toString('base64');

export const isOfCertManager = ({ apiVersion }: KubeObject) =>
  apiVersion?.startsWith('cert-manager.io/') === true;

/** Returns the certificate Secrets that the manifests lack. Also writes the issuing CA's certificate into the objects that need it. */
export async function provideCertificates(
  objects: readonly KubeObject[],
  { workload, namespace }: OperatorSpec,
): Promise<Secret[]> {
  const nowMs = realClock.now();
  const authority = await createAuthority('kubelab-crashtest-webhooks', nowMs);
  const secrets: Secret[] = [];
  const exists = (name: string) =>
    [...objects, ...secrets].some(({ kind, metadata }) => kind === 'Secret' && metadata.name === name);
  const issue = async (metadata: Partial<Secret['metadata']>, names: Certificate['spec']) => {
    const request = {
      ...names,
      commonName: names?.commonName ?? metadata.name ?? '',
      usages: ['server', 'client'],
    } as const;
    const { cert, key } = await issueCertificate(authority, request, nowMs);
    const data = { 'tls.crt': base64(cert), 'tls.key': base64(key), 'ca.crt': base64(authority.cert) };
    secrets.push({ apiVersion: 'v1', kind: 'Secret', type: 'kubernetes.io/tls', metadata, data } as Secret);
  };

  for (const { kind, metadata, spec } of objects.filter(isOfCertManager) as Certificate[])
    if (kind === 'Certificate' && spec?.secretName !== undefined)
      await issue({ name: spec.secretName, namespace: metadata.namespace ?? namespace }, spec);

  const { metadata, spec } = workload.spec.template;
  const services = objects
    .filter((one) => one.kind === 'Service' && selects(one as Service, metadata?.labels))
    .map((one) => one.metadata.name);
  const dnsNames = services.flatMap((name) => [
    `${name}.${namespace}.svc`,
    `${name}.${namespace}.svc.cluster.local`,
  ]);
  const requestedCount = secrets.length;
  // Only provide required Secrets, because the pod cannot start without them. The operator may create an optional one itself.
  for (const { name: volume, secret: { secretName: name, optional } = {} } of spec?.volumes ?? [])
    if (
      name !== undefined &&
      optional !== true &&
      !exists(name) &&
      dnsNames.length > 0 &&
      CERTIFICATE_NAME.test(volume + name)
    )
      await issue({ name, namespace }, { dnsNames });

  for (const object of objects) {
    const isAnnotated = Object.keys(object.metadata.annotations ?? {}).some((key) =>
      key.startsWith(INJECTS_CA),
    );
    for (const callback of callbacksOf(object)) {
      const isUnclaimed =
        secrets.length > requestedCount &&
        !hasBundle(callback) &&
        services.includes(callback.service?.name ?? '');
      if (
        ((isAnnotated && secrets.length > 0) || isUnclaimed) &&
        !('insecureSkipTLSVerify' in callback && callback.insecureSkipTLSVerify)
      )
        callback.caBundle = base64(authority.cert);
    }
  }
  return secrets;
}
