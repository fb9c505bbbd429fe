/** Exports that also accept the arguments of earlier releases. */
import type { Member } from './shell/member.ts';
import * as learner from './services/learner.ts';

export function learnerGuard(member: Pick<Member, 'clusterView'> | Pick<Member, 'membership'>) {
  return learner.learnerGuard('clusterView' in member ? member : { clusterView: member.membership });
}
