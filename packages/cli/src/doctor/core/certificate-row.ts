/** The `doctor` check for the certificates of an existing lab. Pure. */
import { RENEW_BEFORE_MS } from '@kubelab/pki';
import { type Facts, fine, type Verdict } from './facts.ts';

const DAY_MS = 86_400_000;

export function certificates({
  certificatesLeft,
  certificateDamage,
  nameFlag = '',
}: Facts): Verdict | undefined {
  if (certificateDamage !== undefined) {
    const mend = `run "kubelab start${nameFlag}", which replaces damaged certificates other than a CA's`;
    return { level: 'wrong', found: 'damaged', problem: certificateDamage, mend };
  }

  const { leavesMs = Number.POSITIVE_INFINITY, authoritiesMs = leavesMs } = certificatesLeft ?? {};
  const leftMs = Math.min(leavesMs, authoritiesMs);
  if (leftMs === Number.POSITIVE_INFINITY) return undefined;
  const found = leftMs <= 0 ? 'expired' : `valid for ${Math.floor(leftMs / DAY_MS)} more days`;
  if (leftMs >= RENEW_BEFORE_MS) return fine(found);
  const level = leftMs <= 0 ? 'wrong' : 'warning';
  if (authoritiesMs >= RENEW_BEFORE_MS) {
    const problem = "the lab's components and kubectl cannot connect with expired certificates";
    return {
      level,
      found,
      problem,
      mend: `run "kubelab start${nameFlag}", which renews them and restarts the lab`,
    };
  }
  return {
    level,
    found,
    problem: "kubelab cannot renew the lab's certificate authorities",
    mend: `export what you need, and recreate the lab with "kubelab down${nameFlag}" and "kubelab up${nameFlag}"`,
  };
}
