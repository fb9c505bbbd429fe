import { text } from 'node:stream/consumers';
import { adminAccess } from './api.ts';
import { describeLab } from './core/description.ts';
import { fromHost } from './core/plan.ts';
import type { DriverLab } from './drivers/driver.ts';
import { sendRequest } from './request.ts';

const ANSWER_MS = 3000;

/**
 * The names of upstream's schedulers and controller managers that lead. Their Leases name a host and a random number, so each process is
 * asked for its metrics. One that does not answer is not counted.
 */
export async function upstreamLeaders(lab: DriverLab): Promise<string[]> {
  const elected = describeLab(lab.plan).members.filter(
    ({ kind, program }) => (kind === 'scheduler' || kind === 'controller-manager') && program !== undefined,
  );
  if (elected.length === 0) return [];
  const { identity } = await adminAccess(lab);
  const metrics = await Promise.all(
    elected.map((member) => {
      const url = `https://${fromHost(lab.plan, member, 'https')}/metrics`;
      return sendRequest(url, { ...identity, signal: AbortSignal.timeout(ANSWER_MS) })
        .then(text)
        .catch(() => '');
    }),
  );
  return elected
    .filter((_, i) => /^leader_election_master_status\{.*\} 1$/m.test(metrics[i] ?? ''))
    .map(({ name }) => name);
}
