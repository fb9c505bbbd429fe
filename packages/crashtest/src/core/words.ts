/** Describes faults in plain sentences. */
import type { Fault, Moment } from './run.ts';

const FIELDS_MAX = 2;

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

export function timesText(count: number): string {
  return ['never', 'once', 'twice'][count] ?? `${count} times`;
}

export function durationText(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 100 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}

export function faultText(fault: Fault): string {
  const { at } = fault;
  const [kind] = at.object.split(' ');
  switch (fault.type) {
    case 'crash':
      return `Killed after ${doing(at)}.`;
    case 'lost-response':
      return `Got no response after ${doing(at)}, although the write succeeded.`;
    case 'conflict':
      return `Got a conflict when ${doing(at)}.`;
    case 'lag':
      return `The ${kind} watch lagged behind, starting with ${noun(at)}.`;
    case 'downtime':
      return `Was down during ${span(at, fault.until)}.`;
    case 'relist':
      return `The ${kind} watch missed ${span(at, fault.until)}, and expired with 410 Gone.`;
    case 'old-view': {
      const when = fault.until === undefined ? 'the workload' : noun(fault.until);
      return `Restarted after ${when}, with a stale cache from before ${noun(at)}.`;
    }
  }
}

function span(at: Moment, until: Moment | undefined): string {
  return until === undefined ? noun(at) : `${noun(at)} and ${noun(until)}`;
}

function doing(moment: Moment): string {
  const verbs = { create: 'creating', update: 'updating', delete: 'deleting', finalize: 'finalizing' };
  return `${verbs[moment.action]} ${target(moment)}`;
}

function noun(moment: Moment): string {
  const nouns = { create: 'creation', update: 'update', delete: 'deletion', finalize: 'removal' };
  return `the ${nouns[moment.action]} of ${target(moment)}`;
}

function target({ object, fields, nth }: Moment): string {
  const names = fields.split(', ');
  const parents = [...new Set(names.map((name) => `the ${name.split('.')[0]}`))];
  const some = (names.length > FIELDS_MAX ? parents : names).join(' and ');
  const suffix = nth % 100 > 10 && nth % 100 < 14 ? 'th' : (['th', 'st', 'nd', 'rd'][nth % 10] ?? 'th');
  return `${fields === '' ? '' : `${some} of `}${object}${nth > 1 ? ` (${nth}${suffix} time)` : ''}`;
}
