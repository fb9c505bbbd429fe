import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, suite, test } from 'node:test';
import { getCACertificates } from 'node:tls';
import { createAuthority } from '@kubelab/pki';
import { privateAuthorities, readCertificates } from './authorities.ts';

const { cert, key } = await createAuthority('a company', Date.now());

suite("the machine's certificate authorities", () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-authorities-'));
  after(() => rmSync(folder, { recursive: true }));
  const read = (content: string | Buffer) => {
    writeFileSync(join(folder, 'ca.crt'), content);
    return readCertificates(join(folder, 'ca.crt'));
  };

  test('certificate files are read as PEM or DER, and private keys in them are never returned', () => {
    const windows = `\uFEFF${cert.replaceAll('\n', '\r\n')}`;
    const files = [cert, windows, new X509Certificate(cert).raw, key + cert];
    for (const content of files) assert.deepEqual(read(content), [cert]);
    assert.throws(() => read(Buffer.from(windows, 'utf16le')), /must be saved as UTF-8/);
    assert.throws(() => read(key), /ca\.crt contains no certificate/);
  });

  test('privateAuthorities omits the public CAs bundled with Node.js, and removes duplicates', () => {
    const found = privateAuthorities(`${getCACertificates('bundled').join('\n')}\n${cert}${cert}`);
    assert.deepEqual(found, [...privateAuthorities(), cert].toSorted());
  });
});
