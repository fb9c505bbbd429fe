/**
 * Moves a recorded fault to the corresponding change, because a fix often renames an object or changes which
 * fields a write contains.
 */
import type { Baseline } from './checks.ts';
import type { Fault } from './faults/index.ts';
import type { Step } from './outcome.ts';
import { type Moment, signatureOf } from './run.ts';

/**
 * Returns the same fault if a baseline run still makes its change, or if there is no corresponding change.
 */
export function retargeted(fault: Fault, { outcomes }: Baseline): Fault {
  const { at } = fault;
  if (outcomes.some(({ steps }) => steps.some(({ moment }) => signatureOf(moment) === signatureOf(at))))
    return fault;
  const step = outcomes[0]?.steps.filter((each) => corresponds(each, at))[at.nth - 1];
  return step === undefined ? fault : { ...fault, at: step.moment };
}

function corresponds({ moment, change }: Step, at: Moment): boolean {
  if (moment.action !== at.action || moment.resource !== at.resource) return false;
  const fields = at.fields.split(', ');
  if (!moment.fields.split(', ').some((field) => fields.includes(field))) return false;
  const { name, ownerReferences = [] } = change.object.metadata;
  // An id with a generated name contains either the owner or the prefix of the name.
  const [, prefix, ownerKind, ownerName] =
    /^\S+ (?:\S+\/)?(\S*)\*(?: of (\S+) (\S+))?$/.exec(at.object) ?? [];
  if (prefix === undefined) return moment.object === at.object;
  if (ownerKind === undefined) return name.startsWith(prefix);
  return ownerReferences.some(
    (owner) => owner.kind === ownerKind && (ownerName === '*' || owner.name === ownerName),
  );
}
