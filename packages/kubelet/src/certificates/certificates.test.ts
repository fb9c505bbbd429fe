import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { CertificateSigningRequest } from '@kubelab/api';
import { FakeKubeClient } from '@kubelab/client/testing';
import { Metrics, realClock, seededRandom, silentLogger } from '@kubelab/component-base';
import { eventually, FakeClock, metricValue } from '@kubelab/component-base/testing';
import { createAuthority } from '@kubelab/pki';
import { signCertificateRequest } from '@kubelab/pki/certificate-request';
import { type CertificateFile, readCertificateFile } from './certificate-file.ts';
import { requestCertificate } from './request-certificate.ts';
import { renewalMs, rotate } from './rotation.ts';

suite('kubelet certificates', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'kubelet-certificates-'));
  const stopper = new AbortController();
  let rotation: Promise<void> | undefined;
  after(async () => {
    stopper.abort(new Error('over'));
    await rotation;
    await rm(folder, { recursive: true, force: true });
  });

  test('kubelet certificates are renewed after 70 to 90 percent of their lifetime', () => {
    assert.equal(renewalMs(0, 1000, 0), 700);
    assert.equal(renewalMs(1000, 2000, 1), 1900);
  });

  test('kubelet certificates are requested with a CSR, stored with their key, and renewed before they expire', async () => {
    const client = new FakeKubeClient({ clock: realClock });
    const authority = await createAuthority('ca', Date.now());
    const path = join(folder, 'client.pem');
    const wanted = {
      path,
      signerName: 'signer',
      usage: 'client auth',
      nodeName: 'n1',
      keyAlgorithm: 'ML-DSA-44',
    } as const;
    const issued: CertificateFile[] = [];
    const request = () => requestCertificate(client, wanted, { clock: realClock, signal: stopper.signal });
    const metrics = new Metrics();
    const options = {
      what: 'client',
      clock: realClock,
      log: silentLogger,
      random: seededRandom(1),
      metrics,
      request,
    } as const;
    rotation = rotate({ ...options, onRenewed: (one) => issued.push(one) }, undefined, stopper.signal);
    // Act as the signer, and issue certificates that expire almost immediately, so that the kubelet has to
    // request the next one.
    await eventually('two certificates', async () => {
      for (const one of (await client.list(CertificateSigningRequest)).items) {
        if (one.status?.certificate !== undefined) continue;
        const pem = Buffer.from(one.spec.request, 'base64').toString();
        const life = { usages: one.spec.usages ?? [], validMs: 1000, nowMs: Date.now() };
        const certificate = Buffer.from(await signCertificateRequest(authority, pem, life)).toString(
          'base64',
        );
        await client.updateStatus(CertificateSigningRequest, { ...one, status: { certificate } });
      }
      return issued.length >= 2;
    });
    const kept = await readCertificateFile(path);
    assert.match(kept?.subject ?? '', /O=system:nodes\nCN=system:node:n1/);
    assert.match(kept?.pem ?? '', /PRIVATE KEY/);
    const ttl = await metricValue(metrics, 'kubelet_certificate_manager_client_ttl_seconds');
    assert.ok(ttl !== undefined && ttl <= 1, String(ttl));
    assert.notEqual(issued[0]?.pem, issued[1]?.pem);
  });
});

test('a certificate that became due while the machine slept is renewed within a minute', async (t) => {
  const clock = new FakeClock();
  const yearMs = 365 * 86_400_000;
  const certificateFrom = (notBeforeMs: number) =>
    ({ path: '', pem: '', subject: '', notBeforeMs, notAfterMs: notBeforeMs + yearMs }) as const;
  const stopper = new AbortController();
  t.after(() => stopper.abort());
  const onRenewed = t.mock.fn();
  const request = async () => certificateFrom(clock.now());
  const deps = { clock, log: silentLogger, random: seededRandom(1), metrics: new Metrics() };
  void rotate({ ...deps, what: 'client', request, onRenewed }, certificateFrom(clock.now()), stopper.signal);

  const wokeMs = clock.now() + 0.95 * yearMs;
  t.mock.method(clock, 'now', () => wokeMs);
  await clock.advance(60_000);

  assert.equal(onRenewed.mock.callCount(), 1);
});
