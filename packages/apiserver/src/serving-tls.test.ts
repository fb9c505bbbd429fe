import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { statSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { get, type RequestOptions } from 'node:https';
import { test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { realClock, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { RestListener } from './http/listener.ts';
import { ensureServingFiles, followTls, readTls } from './serving-tls.ts';
import { fileWith } from './testing/files.ts';
import { Harness, testFlags } from './testing/harness.ts';

async function pairFor(name: string) {
  const authority = await createAuthority(`${name}-ca`, Date.now());
  const pair = await issueCertificate(
    authority,
    { commonName: name, dnsNames: [name], usages: ['server'] },
    Date.now(),
  );
  return { ...pair, ca: authority.cert };
}

test('the listener follows its TLS flags, and reloads changed certificates', async (t) => {
  const [first, second, named] = await Promise.all([pairFor('first'), pairFor('second'), pairFor('named')]);
  const [cert, key, ca] = [fileWith(first.cert), fileWith(first.key), fileWith(first.ca)];
  const given = {
    'tls-cert-file': cert,
    'tls-private-key-file': key,
    'client-ca-file': ca,
    'tls-sni-cert-key': `${fileWith(named.cert)},${fileWith(named.key)}`,
    'tls-cipher-suites':
      'TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305',
    'tls-curve-preferences': '23,29',
  };
  const [api, flags] = [await Harness.start({ flags: given }), testFlags(given)];
  const tls = readTls(flags);
  const listener = new RestListener({
    pipeline: api.server.pipeline,
    tls,
    hsts: ['max-age=1', 'preload'],
    upgrade: async () => {},
    clock: realClock,
    log: silentLogger,
  });
  const port = await listener.listen('127.0.0.1', 0);
  t.after(() => Promise.all([listener.close(), api.stop()]));
  followTls(tls.paths, { flags, log: silentLogger, onStop: (stop) => t.after(stop) }, (changed) => {
    listener.useTls(changed);
    return api.server.publishAuthorities(changed);
  });
  const ask = async (options: RequestOptions) => {
    const request = get({ host: '127.0.0.1', port, path: '/livez/ping', agent: false, ...options });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const cipher = (response.socket as TLSSocket).getCipher().name;
    return { cipher, hsts: response.resume().headers['strict-transport-security'] };
  };

  const { cipher, hsts } = await ask({ servername: 'first', ca: first.ca, maxVersion: 'TLSv1.2' });
  assert.match(cipher, /CHACHA20/);
  assert.equal(hsts, 'max-age=1; preload');
  await ask({ servername: 'named', ca: named.ca });
  await assert.rejects(ask({ servername: 'first', ca: first.ca, ecdhCurve: 'P-384' }));

  writeFileSync(cert, second.cert);
  writeFileSync(key, second.key);
  writeFileSync(ca, second.ca);
  await eventually('the new certificate is served', () => ask({ servername: 'second', ca: second.ca }));
  await eventually('both client CAs are published', async () => {
    const { json } = await api.ask(
      'GET /api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication',
    );
    return json.data['client-ca-file'].match(/BEGIN/g).length === 2;
  });
});

test('an empty --cert-dir gets a certificate once', async () => {
  const ca = fileWith('');
  const given = { 'cert-dir': `${ca}.d`, 'client-ca-file': ca, 'advertise-address': '192.0.2.7' };
  const flags = { ...testFlags(given), 'tls-cert-file': undefined, 'tls-private-key-file': undefined };
  await ensureServingFiles(flags, Date.now());
  const { cert } = readTls(flags);
  for (const ip of ['127.0.0.1', '192.0.2.7', '10.96.0.1'])
    assert.equal(new X509Certificate(cert).checkIP(ip), ip);
  assert.equal(statSync(`${ca}.d/apiserver.key`).mode & 0o777, 0o600);
  await ensureServingFiles(flags, Date.now());
  assert.equal(readTls(flags).cert, cert);
});
