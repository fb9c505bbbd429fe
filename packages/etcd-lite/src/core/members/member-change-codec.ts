import { type ConfChange, confChange, decodeConfChange, type Entry, encodeConfChange } from 'raft-consensus';
import { type MemberChange, stepsOf } from './replicated-members.ts';

/**
 * A membership change as it is stored in a `conf-change` entry. `proposer` is the member that is waiting for
 * the result.
 */
export interface ProposedChange {
  readonly change: MemberChange;
  readonly proposer: string;
  readonly id: number;
}

export function confChangeOf(proposed: ProposedChange): ConfChange {
  return confChange(stepsOf(proposed.change), JSON.stringify(proposed));
}

export function changeEntry(
  proposed: ProposedChange,
  at: { readonly term: number; readonly index: number },
): Entry {
  return { ...at, type: 'conf-change', data: encodeConfChange(confChangeOf(proposed)) };
}

/**
 * Decodes the membership change in a `conf-change` entry. Returns undefined for an entry that exits a joint
 * configuration.
 */
export function proposedChange(entry: Entry): ProposedChange | undefined {
  const { context } = decodeConfChange(entry.data);
  return context === '' ? undefined : (JSON.parse(context) as ProposedChange);
}
