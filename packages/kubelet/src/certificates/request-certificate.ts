import { CertificateSigningRequest, getCondition } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import type { Clock } from '@kubelab/component-base';
import { type CertificateFile, writeCertificateFile } from './certificate-file.ts';

export interface WantedCertificate {
  readonly path: string;
  readonly signerName: string;
  readonly usage: 'client auth' | 'server auth';
  readonly nodeName: string;
  /** One of `KEY_ALGORITHMS`. */
  readonly keyAlgorithm: string;
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
}

const POLL_MS = 250;
/**
 * How long to wait for approval, which may be manual. After this time the kubelet creates a new request, as
 * in upstream.
 */
const PATIENCE_MS = 15 * 60_000;

/** Requests a certificate for a new key from the cluster's signer, and waits until it is issued. */
export async function requestCertificate(
  client: KubeClient,
  wanted: WantedCertificate,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<CertificateFile> {
  // Import this lazily, because it is only needed about once a year.
  const { createCertificateRequest } = await import('@kubelab/pki/new-request');
  const { request, key } = await createCertificateRequest(
    {
      commonName: `system:node:${wanted.nodeName}`,
      organizations: ['system:nodes'],
      dnsNames: wanted.dnsNames ?? [],
      ipAddresses: wanted.ipAddresses ?? [],
    },
    wanted.keyAlgorithm.replaceAll('-', ''),
  );
  const { metadata } = await client.create(CertificateSigningRequest, {
    metadata: { generateName: 'csr-' },
    spec: {
      request: Buffer.from(request).toString('base64'),
      signerName: wanted.signerName,
      usages: ['digital signature', wanted.usage],
    },
  });
  const endMs = clock.monotonic() + PATIENCE_MS;
  for (;;) {
    const { status } = await client.get(CertificateSigningRequest, { name: metadata.name });
    if (status?.certificate !== undefined)
      return writeCertificateFile(wanted.path, Buffer.from(status.certificate, 'base64').toString(), key);
    const refusal = getCondition(status?.conditions, 'Denied') ?? getCondition(status?.conditions, 'Failed');
    if (refusal !== undefined)
      throw new Error(`certificate request ${metadata.name}: ${refusal.type}: ${refusal.message ?? ''}`);
    if (clock.monotonic() > endMs)
      throw new Error(`certificate request ${metadata.name} was not approved and signed in time`);
    await clock.sleep(POLL_MS, signal);
  }
}
