import { X509Certificate } from 'node:crypto';
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { attempt } from '@kubelab/component-base/errors';
import { readState, writeState } from '../files.ts';

/** A certificate with its key, both in one PEM file as in upstream's kubelet. */
export interface CertificateFile {
  readonly path: string;
  /**
   * The whole file. It can be passed as either the certificate or the key, because each reader picks the part
   * that it needs.
   */
  readonly pem: string;
  readonly subject: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/**
 * Reads a certificate file. Returns undefined if there is no valid certificate, so that the caller requests a
 * new one.
 */
export async function readCertificateFile(path: string): Promise<CertificateFile | undefined> {
  const pem = await readState(path);
  return pem === undefined ? undefined : attempt(() => describe(path, pem));
}

export async function writeCertificateFile(
  path: string,
  cert: string,
  key: string,
): Promise<CertificateFile> {
  const file = describe(path, `${cert.trimEnd()}\n${key.trimEnd()}\n`);
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeState(path, file.pem);
  return file;
}

export function describe(path: string, pem: string): CertificateFile {
  const { subject, validFrom, validTo } = new X509Certificate(pem);
  return { path, pem, subject, notBeforeMs: Date.parse(validFrom), notAfterMs: Date.parse(validTo) };
}
