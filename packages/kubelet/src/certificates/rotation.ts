import { counter, errorMessage, gauge } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { KubeletContext } from '../context.ts';
import type { CertificateFile } from './certificate-file.ts';

export interface RotationOptions extends Pick<KubeletContext, 'clock' | 'log' | 'random' | 'metrics'> {
  readonly what: keyof typeof METRICS;
  request(): Promise<CertificateFile>;
  onRenewed(certificate: CertificateFile): void;
}

const METRICS = {
  client: {
    ttl: gauge(
      'kubelet_certificate_manager_client_ttl_seconds',
      'Time until the client certificate expires.',
    ),
    errors: counter(
      'kubelet_certificate_manager_client_expiration_renew_errors',
      'Failed renewals of the client certificate.',
    ),
  },
  serving: {
    ttl: gauge(
      'kubelet_certificate_manager_server_ttl_seconds',
      'Time until the serving certificate expires.',
    ),
    errors: counter('kubelet_server_expiration_renew_errors', 'Failed renewals of the serving certificate.'),
  },
};

/** Timers stand still while a laptop sleeps, so the wall clock is read again at this interval. */
const CHECK_MS = 60_000;
const RETRY_MS_MIN = 2000;
const RETRY_MS_MAX = 10 * 60_000;

/**
 * Keeps renewing the certificate before it expires. If there is no certificate yet, requests one immediately.
 */
export async function rotate(
  options: RotationOptions,
  first: CertificateFile | undefined,
  signal: AbortSignal,
): Promise<void> {
  const { what, clock, log, random, metrics } = options;
  let current = first;
  const errors = metrics.series(METRICS[what].errors, {});
  metrics.onScrape((scrape) => {
    if (current !== undefined)
      scrape.set(METRICS[what].ttl, {}, Math.trunc((current.notAfterMs - clock.now()) / 1000));
  });
  let retryMs = RETRY_MS_MIN;
  while (!signal.aborted) {
    const dueMs =
      current === undefined ? 0 : renewalMs(current.notBeforeMs, current.notAfterMs, random.float());
    try {
      while (clock.now() < dueMs) await clock.sleep(Math.min(dueMs - clock.now(), CHECK_MS), signal);
      current = await options.request();
      retryMs = RETRY_MS_MIN;
      log.info('certificate issued', { what, until: new Date(current.notAfterMs).toISOString() });
      options.onRenewed(current);
    } catch (error) {
      if (signal.aborted) return;
      errors.value++;
      log.warn('failed to obtain a certificate', { what, err: errorMessage(error) });
      await clock.sleep(retryMs, signal).catch(harmless('only an abort interrupts the sleep'));
      retryMs = Math.min(retryMs * 2, RETRY_MS_MAX);
    }
  }
}

/**
 * As in upstream, a certificate is renewed at a random point between 70 and 90 percent of its lifetime, so
 * that nodes that joined together do not renew at the same time.
 */
const SHARE_MIN = 0.7;
const SHARE_SPREAD = 0.2;

/** Returns the time at which to renew a certificate. `chance` is a random number from 0 to 1. */
export function renewalMs(notBeforeMs: number, notAfterMs: number, chance: number): number {
  return notBeforeMs + (notAfterMs - notBeforeMs) * (SHARE_MIN + SHARE_SPREAD * chance);
}
