import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import * as fc from 'fast-check';
import { attempt } from '@kubelab/component-base';
import { repetitions, startCpuTimer } from '@kubelab/component-base/testing';
import { certificateOfDer, namesOfCertificate } from './certificate.ts';
import { certificateRequestOfDer, certificateRequestOfPem } from './certificate-request.ts';
import { isEmailAddress } from './email-address.ts';
import { pemBlocks } from './pem.ts';
import { publicKeyOf, weaknessOf } from './public-key.ts';

fc.configureGlobal({ seed: 1 });

const NAMES = 'subjectAltName=DNS:a.example,DNS:b,IP:10.0.0.1,IP:fd00::1,email:x@y.example,URI:spiffe://z/q';

const folder = mkdtempSync(join(tmpdir(), 'kubelab-x509-'));
after(() => rmSync(folder, { recursive: true }));

function openssl(words: readonly string[], key: KeyObject): string {
  const file = join(folder, 'key.pem');
  writeFileSync(file, key.export({ type: 'pkcs8', format: 'pem' }));
  return execFileSync('openssl', [...words, '-key', file, '-addext', NAMES], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}

const request = (key: KeyObject, ...more: string[]) =>
  openssl(['req', '-new', '-subj', '/O=system:nodes/O=second/CN=system:node:n', ...more], key);

const ecKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
const ecRequest = request(ecKey);

suite('certificate requests', () => {
  test('the subject, subject alternative names and public key are parsed from a request', () => {
    const found = certificateRequestOfPem(`text before\n${ecRequest}`);
    assert.equal(found.commonName, 'system:node:n');
    assert.deepEqual(found.organizations, ['system:nodes', 'second']);
    assert.deepEqual(found.dnsNames, ['a.example', 'b']);
    assert.deepEqual(found.ipAddresses, ['10.0.0.1', 'fd00::1']);
    assert.deepEqual(found.emailAddresses, ['x@y.example']);
    assert.deepEqual(found.uris, ['spiffe://z/q']);
    assert.equal(found.publicKey?.asymmetricKeyType, 'ec');
    assert.equal(found.signatureProblem(), undefined);
  });

  test('RSA, RSA-PSS, Ed25519 and ECDSA signatures of certificate requests are verified', (t) => {
    if (execFileSync('openssl', ['version']).includes('LibreSSL'))
      return t.skip("needs OpenSSL, because Apple's LibreSSL lacks Ed25519");
    const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;
    const ed25519 = generateKeyPairSync('ed25519').privateKey;
    const p384 = generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey;
    const pss = ['-sigopt', 'rsa_padding_mode:pss', '-sigopt', 'rsa_pss_saltlen:digest'];
    for (const [text, failure] of [
      [request(rsa), 'crypto/rsa: verification error'],
      [request(rsa, '-sha512'), 'crypto/rsa: verification error'],
      [request(rsa, ...pss), 'crypto/rsa: verification error'],
      [request(ed25519), 'x509: Ed25519 verification failure'],
      [request(p384, '-sha384'), 'x509: ECDSA verification failure'],
    ] as const) {
      const [block] = pemBlocks(text);
      assert.ok(block);
      assert.equal(certificateRequestOfDer(block.bytes).signatureProblem(), undefined);
      // The signature covers the subject, so changing the subject invalidates it.
      const changed = Buffer.from(block.bytes);
      changed.write('other', changed.indexOf('second'));
      assert.equal(certificateRequestOfDer(changed).signatureProblem(), failure);
    }
  });

  test('invalid requests are rejected with a reason', () => {
    const [block] = pemBlocks(ecRequest);
    assert.ok(block);
    assert.throws(() => certificateRequestOfPem('x'), /PEM block type must be CERTIFICATE REQUEST/);
    assert.throws(() => certificateRequestOfDer(Buffer.concat([block.bytes, Buffer.of(0)])), /trailing data/);
    assert.throws(() => certificateRequestOfDer(block.bytes.subarray(0, -1)), /data truncated/);
  });

  test('corrupted requests are rejected without a crash', async () => {
    const [block] = pemBlocks(ecRequest);
    assert.ok(block);
    const { bytes } = block;
    const places = fc.array(fc.tuple(fc.nat(bytes.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 });
    await fc.assert(
      fc.property(places, (changes) => {
        const damaged = Buffer.from(bytes);
        for (const [at, byte] of changes) damaged[at] = byte;
        const found = attempt(() => certificateRequestOfDer(damaged));
        // If the signature is still valid, the subject must be unchanged.
        if (found !== undefined && found.signatureProblem() === undefined)
          assert.equal(found.commonName, 'system:node:n');
      }),
      { numRuns: repetitions(2000) },
    );
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (any) => {
        assert.equal(
          attempt(() => certificateRequestOfDer(Buffer.from(any))),
          undefined,
        );
      }),
      { numRuns: repetitions(2000) },
    );
  });
});

suite('PEM', () => {
  const block = (type: string, ...lines: string[]) =>
    [`-----BEGIN ${type}-----`, ...lines, `-----END ${type}-----`, ''].join('\n');

  test('PEM blocks are parsed from surrounding text, with LF or CRLF line endings', () => {
    const text = `a\n${block('A', 'AAAA')}b\r\n${block('B', 'Key: value', '', 'AA', 'AA').replaceAll('\n', '\r\n')}`;
    const found = [...pemBlocks(text)].map(({ type, hasHeaders, bytes }) => [type, hasHeaders, bytes.length]);
    assert.deepEqual(found, [
      ['A', false, 3],
      ['B', true, 3],
    ]);
  });

  test('a block that is not well-formed is skipped', () => {
    const wrong = [
      '-----BEGIN A-----\nAAAA\n',
      '-----BEGIN A-----\nAAAA\n-----END B-----\n',
      block('A', 'A'),
      block('A', '%%%%'),
      ` ${block('A', 'AAAA')}`,
      'AAAA-----END A-----\n',
    ];
    for (const text of wrong) assert.deepEqual([...pemBlocks(text)], [], text);
    const [first, second] = pemBlocks(wrong.join('') + block('C', 'AAAA'));
    assert.deepEqual([first?.type, second], ['C', undefined]);
  });

  test('text with 60,000 unmatched PEM BEGIN or END lines is parsed in linear time', () => {
    const cpuMs = startCpuTimer();
    assert.deepEqual([...pemBlocks('-----BEGIN A-----\n'.repeat(60_000))], []);
    assert.deepEqual([...pemBlocks(`${'-----BEGIN A-----\n'.repeat(60_000)}-----END B-----`)], []);
    assert.deepEqual([...pemBlocks('\n-----END A-----'.repeat(60_000))], []);
    assert.ok(cpuMs() < 3000, `it took ${cpuMs()} ms of CPU time`);
  });
});

test("a certificate's subject alternative names are returned unmodified", () => {
  const text = openssl(['req', '-x509', '-subj', '/CN=x'], ecKey);
  const [block] = pemBlocks(text);
  assert.ok(block);
  const names = namesOfCertificate(certificateOfDer(block.bytes));
  assert.deepEqual(names.dnsNames, ['a.example', 'b']);
  assert.deepEqual(names.emailAddresses, ['x@y.example']);
});

test('weak keys are rejected for pod certificates', () => {
  const problemOf = (key: KeyObject) =>
    weaknessOf(publicKeyOf(key.export({ type: 'spki', format: 'der' })), { allowsMlDsa: true });
  assert.equal(problemOf(generateKeyPairSync('ed25519').publicKey), undefined);
  assert.equal(problemOf(generateKeyPairSync('ec', { namedCurve: 'P-521' }).publicKey), undefined);
  const weak = problemOf(generateKeyPairSync('ec', { namedCurve: 'P-224' }).publicKey);
  assert.equal(weak?.value, 'curve P-224');
  const short = problemOf(generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey);
  assert.deepEqual(short, {
    value: '2048-bit modulus',
    why: 'RSA keys must have modulus size 3072 or 4096',
  });
  assert.match(problemOf(generateKeyPairSync('x25519').publicKey)?.why ?? '', /unknown public key type/);
  assert.throws(
    () => problemOf(generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey),
    /unsupported/,
  );
});

test('an email address is only valid with a local part and a domain', () => {
  for (const right of ['a@b', 'a.b+c@d.example', 'Jane <jane@d.example>', '"a b"@c'])
    assert.ok(isEmailAddress(right), right);
  for (const wrong of ['', 'a', '@b', 'a@', 'a b@c', 'a@b@c', 'a..b@c', '<a@b'])
    assert.ok(!isEmailAddress(wrong), wrong);
});
