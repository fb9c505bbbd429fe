import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '@kubelab/api';
import { resources } from '@kubelab/api/server';
import { Metrics, must } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { CertificateMetrics } from './certificate-metrics.ts';

test('a certificate is counted once, and as honored only if it has the requested lifetime', async () => {
  const type = must(
    resources.find(({ kind }) => kind === 'CertificateSigningRequest'),
    'the resource',
  );
  const wanted = { commonName: 'a', usages: ['client' as const], validDays: 10 };
  const { cert } = await issueCertificate(await createAuthority('ca', 0), wanted, 0);
  const request = (days: number, certificate?: string) =>
    ({
      metadata: { name: 'a' },
      spec: { signerName: 'example.com/a', expirationSeconds: days * 86_400 },
      status: { certificate },
    }) as unknown as KubeObject;
  const registry = new Metrics();
  const metrics = new CertificateMetrics(registry);
  metrics.observe(type, request(10), request(10));
  metrics.observe(type, request(10, btoa(cert)), request(10));
  metrics.observe(type, request(10, btoa(cert)), request(10, btoa(cert)));
  metrics.observe(type, request(20, btoa(cert)), request(20));
  assert.match(await registry.text(), /requested_duration_total\{signerName="other"\} 2$/m);
  assert.match(await registry.text(), /honored_duration_total\{signerName="other"\} 1$/m);
});
