import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt, rfc3339 } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import type { DriverLab } from '@kubelab/lab';
import { nameFlag } from '../core/text.ts';

const WARN_BEFORE_MS = 30 * 86_400_000;

/**
 * Says how to renew the lab's certificates if they have expired or will soon, or are damaged. Only the
 * administrator's is read, because no other is older. A joined lab has none.
 */
export async function expiryProblem({ folder, plan }: DriverLab): Promise<string | undefined> {
  const path = join(folder.path, 'pki/admin.crt');
  const certificate = await readFile(path).catch(ifMissing);
  if (certificate === undefined) return undefined;

  const endMs = attempt(() => new X509Certificate(certificate).validToDate.getTime());
  if (endMs === undefined)
    return `${path} is damaged: run "kubelab start${nameFlag(plan)}", which replaces it`;
  if (endMs - Date.now() >= WARN_BEFORE_MS) return undefined;

  const when = `${endMs > Date.now() ? 'expire' : 'expired'} on ${rfc3339(endMs).slice(0, 10)}`;
  return `the lab's certificates ${when}: run "kubelab start${nameFlag(plan)}", which renews them and restarts the lab`;
}
