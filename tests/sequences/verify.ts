/** Turns a sequence into the body of a test, with the options from the environment. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { TestContext } from 'node:test';
import { probeNetns } from '@kubelab/lab/netns';
import { commitMissing } from '../installation/check-out.ts';
import { engineUnavailable } from '../support/engine.ts';
import { ROOT } from '../support/lab.ts';
import { findBusybox } from '../support/test-image.ts';
import { isValid } from './allowed.ts';
import { type FailedRun, runSequence } from './run.ts';
import type { Sequence } from './sequence.ts';
import { shrink } from './shrink.ts';

export const option = (name: string) => process.env[`KUBELAB_SEQUENCES_${name}`] || undefined;

/** Returns the reason to skip the sequence on this machine, or false. */
async function unavailable({ driver, release, steps }: Sequence): Promise<string | false> {
  if (process.platform !== 'linux') return 'the checks read /proc, which only Linux has';
  if (steps.some((step) => step.do === 'load') && !findBusybox()) return 'no static busybox is installed';
  if (driver !== 'hollow' && process.getuid?.() !== 0) return "reading the nodes' files needs root";

  const probe = driver === 'netns' ? await probeNetns() : undefined;
  if (probe?.ok === false) return probe.why;
  return (
    (driver === 'docker' && (await engineUnavailable())) || (release !== undefined && commitMissing(release))
  );
}

/** Runs the sequence. If it fails, throws an error with a shorter sequence and the command that replays it. */
export async function verify(t: TestContext, sequence: Sequence, attemptsMax = 0): Promise<void> {
  const reason = await unavailable(sequence);
  if (reason) return t.skip(reason);

  assert.ok(isValid(sequence), 'the model does not allow this sequence');
  const options = {
    checkout: resolve(option('CHECKOUT') ?? ROOT),
    ignored: option('IGNORE')?.split(',') ?? [],
  };
  const logs = mkdtempSync(join(tmpdir(), 'kubelab-sequence-logs-'));

  const failed = await runSequence(sequence, { ...options, logs });
  if (failed === undefined) return rmSync(logs, { recursive: true });

  const attempts = Number(option('SHRINK') ?? attemptsMax);
  // Shrinking takes minutes, so show the failure first.
  if (attempts > 0) console.error(`Shrinking this failure:\n${describe(failed)}`);
  const shrunk = await shrink(failed, (each) => runSequence(each, options), attempts);
  const sizes = `Shrunk from ${failed.sequence.steps.length} to ${shrunk.sequence.steps.length} steps`;
  assert.fail(`${describe(shrunk)}\n${sizes}. The logs of the first run are in ${logs}`);
}

function describe({ failure, sequence, transcript }: FailedRun): string {
  const kept = ['CHECKOUT', 'IGNORE'].flatMap((name) =>
    option(name) ? `KUBELAB_SEQUENCES_${name}=${option(name)} ` : [],
  );
  return [
    failure.message,
    ...(sequence.release ? [`  # with the release ${sequence.release}`] : []),
    ...transcript.map((line) => `  ${line}`),
    `Replay: ${kept.join('')}KUBELAB_SEQUENCES_REPLAY='${JSON.stringify(sequence)}' npx node tests/sequences/generated.long.test.ts`,
  ].join('\n');
}
