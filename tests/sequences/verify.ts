/** Turns sequences into tests, with the options from the environment. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, suite, type TestContext, test } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { commitMissing } from '../installation/check-out.ts';
import { engineUnavailable, reserveEngine, startEngine } from '../support/engine.ts';
import { ROOT } from '../support/lab.ts';
import type { FailedRun, RunOptions } from './run.ts';
import type { AnySequence } from './sequence.ts';
import { shrink } from './shrink.ts';

export interface Kind<S extends AnySequence> {
  /** The test file that replays a sequence. */
  readonly file: string;
  readonly generate: (driver: S['driver'], seed: number) => S;
  readonly isValid: (sequence: S) => boolean;
  readonly run: (sequence: S, options: RunOptions) => Promise<FailedRun<S> | undefined>;
  /** Returns what this machine lacks for the sequence, apart from its driver, or false. */
  readonly unavailable: (sequence: S) => string | false;
}

const SHRINK_ATTEMPTS = 60;

const option = (name: string) => process.env[`KUBELAB_SEQUENCES_${name}`] || undefined;

/** Declares a test for each driver and seed. */
export async function verifySeeds<S extends AnySequence>(
  kind: Kind<S>,
  defaults: Readonly<Record<S['driver'], string>>,
): Promise<void> {
  const known = Object.keys(defaults);
  const generated = (name: string): [string, S][] => {
    if (!known.includes(name))
      throw new Error(`invalid driver "${name}": expected one of ${known.join(', ')}`);
    const driver = name as S['driver'];
    const seeds = seedsOf(option('SEEDS') ?? defaults[driver]);
    return seeds.map((seed) => [`${driver}, seed ${seed}`, kind.generate(driver, seed)]);
  };

  const replay = option('REPLAY');
  const drivers = option('DRIVER')?.split(',') ?? known;
  const cases = replay ? [['replay', JSON.parse(replay) as S] as const] : drivers.flatMap(generated);

  if (cases.some(([, { driver }]) => driver === 'docker') && !(await reserveEngine()))
    after(await startEngine());

  suite('generated sequences', { concurrency: Number(option('JOBS') ?? 2) }, () => {
    for (const [title, sequence] of cases)
      test(title, (t) => verify(t, kind, sequence, replay ? 0 : SHRINK_ATTEMPTS));
  });
}

/** Reads a list such as `1-20,35`. */
function seedsOf(text: string): number[] {
  return text.split(',').flatMap((range) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(range) ?? [];
    if (first === undefined) throw new Error(`invalid seeds "${text}": expected a list such as 1-20,35`);
    return Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at);
  });
}

/** Returns the reason to skip the sequence on this machine, or false. */
async function unavailable({ driver, release }: AnySequence): Promise<string | false> {
  if (process.platform !== 'linux') return 'the checks read /proc, which only Linux has';
  if (driver !== 'hollow' && process.getuid?.() !== 0) return "reading the nodes' files needs root";

  const probe = driver === 'netns' ? await probeNetns() : undefined;
  if (probe?.ok === false) return probe.why;
  return (
    (driver === 'docker' && (await engineUnavailable())) || (release !== undefined && commitMissing(release))
  );
}

/**
 * Runs the sequence. If it fails, throws an error with a shorter sequence and the command that replays it.
 */
export async function verify<S extends AnySequence>(
  t: TestContext,
  kind: Kind<S>,
  sequence: S,
  attemptsMax = 0,
): Promise<void> {
  const reason = (await unavailable(sequence)) || kind.unavailable(sequence);
  if (reason) return t.skip(reason);

  assert.ok(kind.isValid(sequence), 'the model does not allow this sequence');
  const options = {
    checkout: resolve(option('CHECKOUT') ?? ROOT),
    ignored: option('IGNORE')?.split(',') ?? [],
  };
  const logs = mkdtempSync(join(tmpdir(), 'kubelab-sequence-logs-'));

  const failed = await kind.run(sequence, { ...options, logs });
  if (failed === undefined) return rmSync(logs, { recursive: true });

  const attempts = Number(option('SHRINK') ?? attemptsMax);
  // Shrinking takes minutes, so show the failure first.
  if (attempts > 0) console.error(`Shrinking this failure:\n${describe(failed, kind.file)}`);
  const shrunk = await shrink(failed, kind.isValid, (each) => kind.run(each, options), attempts);
  const sizes = `Shrunk from ${failed.sequence.steps.length} to ${shrunk.sequence.steps.length} steps`;
  assert.fail(`${describe(shrunk, kind.file)}\n${sizes}. The logs of the first run are in ${logs}`);
}

function describe({ failure, sequence, transcript }: FailedRun<AnySequence>, file: string): string {
  const kept = ['CHECKOUT', 'IGNORE'].flatMap((name) =>
    option(name) ? `KUBELAB_SEQUENCES_${name}=${option(name)} ` : [],
  );
  return [
    failure.message,
    ...(sequence.release ? [`  # with the release ${sequence.release}`] : []),
    ...transcript.map((line) => `  ${line}`),
    `Replay: ${kept.join('')}KUBELAB_SEQUENCES_REPLAY='${JSON.stringify(sequence)}' npx node ${file}`,
  ].join('\n');
}
