/** Reads and checks the command line of `run-tests.ts`. */
import { parseArgs } from 'node:util';
import { LANES, type Shard } from './lanes.ts';

const FLAGS = {
  case: { type: 'string' },
  jobs: { type: 'string' },
  coverage: { type: 'boolean' },
  resume: { type: 'boolean', default: false },
  failed: { type: 'boolean', default: false },
  shard: { type: 'string' },
} as const;

export function exitWithUsageError(message: string): never {
  console.error(message);
  process.exit(2);
}

export function readOptions() {
  const { values, positionals } = parseArgs({ options: FLAGS, allowPositionals: true });
  const [name, ...words] = positionals;
  const lane = LANES.find((one) => one === name);
  if (name !== undefined && lane === undefined) exitWithUsageError(`unknown lane "${name}"`);

  // Unit test files share processes, and --case runs only a part of a file.
  const savesResults = lane !== undefined && lane !== 'unit' && values.case === undefined;
  if ((values.resume || values.failed) && !savesResults)
    exitWithUsageError(
      '--resume and --failed need a lane such as e2e or long, and cannot be used with --case',
    );
  if (values.shard !== undefined && lane === undefined) exitWithUsageError('--shard needs a lane');

  return { ...values, lane, words, savesResults, shard: shardOf(values.shard ?? '1/1') };
}

function shardOf(text: string): Shard {
  const [index = 0, count = 0] = /^\d+\/\d+$/.test(text) ? text.split('/').map(Number) : [];
  if (index < 1 || index > count)
    exitWithUsageError(`invalid --shard "${text}": use INDEX/COUNT, such as 2/4`);
  return { index, count };
}
