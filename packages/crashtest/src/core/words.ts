/** Phrases for the report. */
import type { Moment, Span } from './run.ts';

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

export function kindOf({ object }: Moment): string {
  return object.split(' ')[0] ?? '';
}

export function spanText({ at, until }: Span): string {
  return until === undefined ? changeText(at) : `${changeText(at)} and ${changeText(until)}`;
}

/** Describes a change as an action, such as "creating Secret db-tls". */
export function actionText(moment: Moment): string {
  const verbs = { create: 'creating', update: 'updating', delete: 'deleting', finalize: 'finalizing' };
  return `${verbs[moment.action]} ${targetText(moment)}`;
}

/** Describes a change as a noun phrase, such as "the creation of Secret db-tls". */
export function changeText(moment: Moment): string {
  const nouns = { create: 'creation', update: 'update', delete: 'deletion', finalize: 'removal' };
  return `the ${nouns[moment.action]} of ${targetText(moment)}`;
}

/** Describes the target of a change, such as "status.phase of Database db". */
export function targetText({ object, fields, nth }: Moment): string {
  const names = fields.split(', ');
  const parents = [...new Set(names.map((name) => `the ${name.split('.')[0]}`))];
  const some = (names.length > FIELDS_MAX ? parents : names).join(' and ');
  const suffix = nth % 100 > 10 && nth % 100 < 14 ? 'th' : (['th', 'st', 'nd', 'rd'][nth % 10] ?? 'th');
  return `${fields === '' ? '' : `${some} of `}${object}${nth > 1 ? ` (${nth}${suffix} time)` : ''}`;
}
