import { isIP } from 'node:net';
import { Node } from '@kubelab/api';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import { readCertificateFile } from './certificate-file.ts';
import { requestCertificate } from './request-certificate.ts';
import { rotate } from './rotation.ts';

export const SERVING_SIGNER = 'kubernetes.io/kubelet-serving';
const NODE_POLL_MS = 250;

export interface ServingOptions
  extends Pick<KubeletContext, 'nodeName' | 'client' | 'clock' | 'log' | 'random' | 'metrics'> {
  readonly path: string;
  readonly keyAlgorithm: string;
  readonly signal: AbortSignal;
}

/** Resolves once the kubelet's port has a certificate from the cluster, which is then renewed regularly. */
export async function servingCertificate(options: ServingOptions): Promise<void> {
  const { path, keyAlgorithm, nodeName, client, clock, log, random, metrics, signal } = options;
  const first = await readCertificateFile(path);
  const isGood = first !== undefined && first.notAfterMs > clock.now();
  await new Promise<void>((resolve) => {
    const request = async () => {
      const names = await ownNames(options);
      const wanted = {
        path,
        signerName: SERVING_SIGNER,
        usage: 'server auth',
        nodeName,
        keyAlgorithm,
        ...names,
      } as const;
      return requestCertificate(client, wanted, { clock, signal });
    };
    const renewal = {
      what: 'serving',
      clock,
      log,
      random,
      metrics,
      request,
      onRenewed: () => resolve(),
    } as const;
    void rotate(renewal, isGood ? first : undefined, signal);
    if (isGood) resolve();
  });
}

/**
 * Returns the host names and IP addresses in the Node's status. The approver checks the certificate request
 * against them.
 */
async function ownNames({ client, nodeName, clock, signal }: ServingOptions) {
  for (;;) {
    const node = await client.get(Node, { name: nodeName }).catch(harmless('the loop asks again'));
    const addresses = (node?.status?.addresses ?? []).map(({ address }) => address);
    const ipAddresses = addresses.filter((address) => isIP(address) !== 0);
    if (ipAddresses.length > 0)
      return { ipAddresses, dnsNames: addresses.filter((address) => isIP(address) === 0) };
    await clock.sleep(NODE_POLL_MS, signal);
  }
}
