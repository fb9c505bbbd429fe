import { ignoring, Lease, semanticEqual } from '@kubelab/api';
import { rfc3339Micro } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { LeaderElectionOptions } from '../types.ts';
import { annotated } from './lease-record.ts';

type Options = Pick<
  LeaderElectionOptions,
  'client' | 'namespace' | 'name' | 'annotations' | 'retryPeriodMs' | 'clock' | 'log'
>;

/**
 * Keeps the annotations of a Lease up to date if there is no election, and so no renewal that could carry
 * them. The Lease is only created when it gets its first annotation.
 */
export async function keepAnnotations(options: Options, signal: AbortSignal): Promise<void> {
  const { annotations, clock, log, retryPeriodMs } = options;
  if (annotations === undefined) return;

  for (let written: string | undefined; ;) {
    await clock.sleep(retryPeriodMs, signal).catch(harmless('only an abort interrupts the sleep'));
    if (signal.aborted) return;

    const wanted = annotations();
    if (JSON.stringify(wanted) === written) continue;
    try {
      await write(options, wanted);
      written = JSON.stringify(wanted);
    } catch (err) {
      log.info('failed to annotate the lease', { err });
    }
  }
}

async function write(
  { client, clock, namespace, name }: Options,
  wanted: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const found = await client.get(Lease, { namespace, name }).catch(ignoring('NotFound'));
  if (found === undefined) {
    const lease = { metadata: { namespace, name }, spec: { renewTime: rfc3339Micro(clock.now()) } };
    if (Object.values(wanted).some((value) => value !== undefined))
      await client.create(Lease, annotated(lease, wanted));
    return;
  }

  const next = annotated(found, wanted);
  if (!semanticEqual(next, found)) await client.update(Lease, next);
}
