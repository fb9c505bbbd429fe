/** A valid PodCertificateRequest for tests. */
import type { PodCertificateRequestSpec } from '@kubelab/api';
import { createStubRequest } from '@kubelab/pki/new-request';

export async function podRequestSpec(
  more: object = {},
  keyType = 'ED25519',
): Promise<PodCertificateRequestSpec> {
  return {
    signerName: 'example.com/signer',
    podName: 'p',
    podUID: '1',
    serviceAccountName: 's',
    serviceAccountUID: '2',
    nodeName: 'n',
    nodeUID: '3',
    stubPKCS10Request: (await createStubRequest(keyType)).request.toString('base64'),
    ...more,
  };
}
