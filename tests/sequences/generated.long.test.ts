// needs: engine
/** Runs generated sequences of commands against a model. docs/reference/testing.md lists the variables. */
import { after, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { generate } from './generate.ts';
import type { Driver, Sequence } from './sequence.ts';
import { option, verify } from './verify.ts';

const SEEDS: Readonly<Record<Driver, string>> = { hollow: '1-40', netns: '1-3', docker: '1-3' };
const SHRINK_ATTEMPTS = 60;

/** Reads a list such as `1-20,35`. */
function seedsOf(text: string): number[] {
  return text.split(',').flatMap((range) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
    if (first === undefined) throw new Error(`invalid seeds "${text}": expected a list such as 1-20,35`);
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at);
  });
}

function generated(driver: string): [string, Sequence][] {
  if (!(driver in SEEDS)) throw new Error(`invalid driver "${driver}": expected hollow, netns or docker`);
  const seeds = seedsOf(option('SEEDS') ?? SEEDS[driver as Driver]);
  return seeds.map((seed) => [`${driver}, seed ${seed}`, generate(driver as Driver, seed)]);
}

const replay = option('REPLAY');
const drivers = option('DRIVER')?.split(',') ?? Object.keys(SEEDS);
const cases = replay ? [['replay', JSON.parse(replay) as Sequence] as const] : drivers.flatMap(generated);

if (cases.some(([, { driver }]) => driver === 'docker') && !(await reserveEngine()))
  after(await startEngine());

suite('generated sequences', { concurrency: Number(option('JOBS') ?? 2) }, () => {
  for (const [title, sequence] of cases)
    test(title, (t) => verify(t, sequence, replay ? 0 : SHRINK_ATTEMPTS));
});
