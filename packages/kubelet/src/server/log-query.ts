/** Answers `/logs/?query=<service>` from the node's journal. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { HttpError } from '../http-error.ts';

export interface LogQuery {
  readonly services: readonly string[];
  readonly tailLines: number | undefined;
  readonly pattern: string | undefined;
  /** 0 is the current boot, -1 the previous one, and so on. */
  readonly boot: number | undefined;
  readonly sinceMs: number | undefined;
  readonly untilMs: number | undefined;
}

const LINES_MAX = 100_000;
const SERVICES_MAX = 4;
const SERVICE = /^[\w.:@-]{1,256}$/;
const TIMEOUT_MS = 30_000;

/** Throws an error with status 400 if a parameter is invalid. */
export function parseLogQuery(query: URLSearchParams): LogQuery {
  const invalid = (name: string, value: string, why: string) =>
    new HttpError(400, `${name}: Invalid value: ${JSON.stringify(value)}: ${why}`);
  const number = (name: string, parse: (value: string) => number, min: number, max: number, why: string) => {
    const given = query.get(name) || undefined;
    if (given === undefined) return undefined;
    const value = parse(given);
    if (!Number.isInteger(value) || value < min || value > max) throw invalid(name, given, why);
    return value;
  };
  const time = (name: string) =>
    number(
      name,
      (value) => (/^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : Number.NaN),
      0,
      Infinity,
      'invalid time format',
    );
  const services = query.getAll('query');
  const wrong = services.find((service) => !SERVICE.test(service));
  if (wrong !== undefined)
    throw invalid('query', wrong, 'must be the name of a service, or the path of one file');
  if (services.length > SERVICES_MAX)
    throw new HttpError(400, `query: Too many: ${services.length}: must have at most ${SERVICES_MAX} items`);
  const [sinceMs, untilMs] = [time('sinceTime'), time('untilTime')];
  if ((sinceMs ?? 0) > (untilMs ?? Infinity))
    throw invalid('untilTime', query.get('untilTime') ?? '', 'must be after `sinceTime`');
  const pattern = query.get('pattern') || undefined;
  if (pattern?.includes('\0') === true)
    throw invalid('pattern', pattern, 'must not contain a null character');
  return {
    services,
    tailLines: number('tailLines', Number, 0, LINES_MAX, `must be between 0 and ${LINES_MAX}, inclusive`),
    pattern,
    boot: number('boot', Number, -Infinity, 0, 'must be less than 1'),
    sinceMs,
    untilMs,
  };
}

export function journalArguments({
  services,
  tailLines,
  pattern,
  boot,
  sinceMs,
  untilMs,
}: LogQuery): string[] {
  const time = (ms: number | undefined) => (ms === undefined ? undefined : `@${Math.floor(ms / 1000)}`);
  const options = { lines: tailLines, grep: pattern, boot, since: time(sinceMs), until: time(untilMs) };
  return [
    '--utc',
    '--no-pager',
    '--output=short-precise',
    ...services.map((service) => `--unit=${service}`),
    ...Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : `--${name}=${value}`)),
  ];
}

/** Reports whether the journal has entries of all these services. */
export async function isInJournal(services: readonly string[]): Promise<boolean> {
  const child = spawn('journalctl', ['--field=_SYSTEMD_UNIT'], {
    stdio: ['ignore', 'pipe', 'ignore'],
    timeout: TIMEOUT_MS,
  });
  const [output] = await Promise.all([text(child.stdout), once(child, 'close')]);
  const units = output.split('\n');
  return services.every((service) => units.includes(service) || units.includes(`${service}.service`));
}

/**
 * Writes the matching entries to `out`. As upstream, journalctl's own errors, such as an invalid pattern, are
 * part of the output.
 */
export async function sendJournal(query: LogQuery, out: Writable): Promise<void> {
  const child = spawn('journalctl', journalArguments(query), {
    stdio: ['ignore', 'pipe', 'pipe'],
    timeout: TIMEOUT_MS,
  });
  const outputs = [child.stdout, child.stderr];
  for (const output of outputs) output.pipe(out, { end: false });
  out.once('close', () => {
    child.kill();
    for (const output of outputs) output.destroy();
  });
  await once(child, 'close');
  out.end();
}
