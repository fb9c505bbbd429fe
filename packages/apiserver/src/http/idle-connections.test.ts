import assert from 'node:assert/strict';
import { Agent, request } from 'node:https';
import { test } from 'node:test';
import { realClock, silentLogger } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { Harness } from '../testing/harness.ts';
import { RestListener } from './listener.ts';

test('idle connections are kept open for 90 seconds, as in Kubernetes', async (t) => {
  const ca = await createAuthority('ca', Date.now());
  const wanted = { commonName: 'server', usages: ['server' as const], ipAddresses: ['127.0.0.1'] };
  const tls = { ...(await issueCertificate(ca, wanted, Date.now())), clientCa: ca.cert };
  const api = await Harness.start();
  const { pipeline } = api.server;
  const upgrade = () => Promise.resolve();
  const listener = new RestListener({ pipeline, clock: realClock, log: silentLogger, tls, upgrade });
  const port = await listener.listen('127.0.0.1', 0);
  const agent = new Agent({ keepAlive: true, ca: ca.cert });
  t.after(async () => {
    agent.destroy();
    await listener.close();
    await api.stop();
  });
  const hint = await new Promise((resolve, reject) => {
    const asked = request({ host: '127.0.0.1', port, path: '/livez', agent }, (response) => {
      response.resume();
      resolve(response.headers['keep-alive']);
    });
    asked.once('error', reject).end();
  });
  assert.equal(hint, 'timeout=90');
});
