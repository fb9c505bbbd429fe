import { parseFlags, UsageError } from '@kubelab/component-base';
import { killOften, pauseOften, breakNetwork } from './real/faults.ts';
import { Trial } from './real/trial.ts';

/**
 * Runs real processes under load for hours. The run is divided into rounds, called chapters. Each chapter
 * kills members, sometimes also pauses them and breaks the network, and ends with the checks.
 *
 * Exit codes: 0 if all chapters passed, 1 if a check failed, 2 for a usage error.
 */
export async function main(argv: readonly string[]): Promise<void> {
  const flags = parseFlags(FLAGS, { argv, env: {}, envPrefix: 'SOAK' });
  const { program } = flags;
  const trial = await Trial.start({
    seed: flags.seed,
    flags: ['--snapshot-count=300'],
    isProxied: true,
    ...(program !== undefined && {
      program: [program],
      asksProgress: false,
      richShare: 0,
      compactLag: Number.MAX_SAFE_INTEGER,
    }),
  });
  let killed = 0;
  try {
    for (let chapter = 1; killed < flags.kills; chapter++) {
      const count = Math.min(flags['per-chapter'], flags.kills - killed);
      const sums = await trial.chapter(async () => {
        await killOften(trial, count);
        if (chapter % flags['outages-every'] !== 0) return;
        await pauseOften(trial, 4);
        await breakNetwork(trial);
      });
      killed += count;
      process.stdout.write(
        `chapter ${chapter}: ${killed} kills, ${sums.answeredCount} of ${sums.operationCount} requests answered, ` +
          `${sums.revisionCount} revisions, ${sums.watchEventCount} watch events\n`,
      );
    }
    process.stdout.write(`${killed} kills: all checks passed\n`);
  } finally {
    await trial.stop();
  }
}

const FLAGS = {
  seed: {
    type: 'number',
    default: 1,
    description: 'the seed for the faults and for the requests of the clients',
  },
  kills: { type: 'number', default: 1000, description: 'total number of times that a member is killed' },
  'per-chapter': {
    type: 'number',
    default: 25,
    description: 'number of kills after which the results are checked: one chapter',
  },
  'outages-every': {
    type: 'number',
    default: 5,
    description: 'number of chapters between those with pauses and network faults',
  },
  program: { type: 'string', description: "another store with etcd's flags, e.g. etcd; default: etcd-lite" },
} as const;

if (import.meta.main) {
  try {
    await main(process.argv.slice(2));
  } catch (err) {
    process.stderr.write(`${err instanceof Error ? (err.stack ?? err.message) : String(err)}\n`);
    process.exitCode = err instanceof UsageError ? 2 : 1;
  }
}
