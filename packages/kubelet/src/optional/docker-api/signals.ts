import { constants } from 'node:os';
import { HttpError } from '../../http-error.ts';

/** The number of a signal that is given as `HUP`, `SIGHUP` or `1`. */
export function signalNumber(text: string): number {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  const number = /^\d+$/.test(text) ? Number(text) : constants.signals[name as NodeJS.Signals];
  if (number === undefined || number < 1 || number > 64) throw new HttpError(400, `Invalid signal: ${text}`);
  return number;
}
