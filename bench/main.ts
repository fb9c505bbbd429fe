import { writeFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { resolveCommit, runAgainst } from './against.ts';
import { type Measure, type Row, verdictOf } from './core/measure.ts';
import { HEADER, renderRows } from './core/table.ts';
import { BESIDE_ROWS } from './measures/beside.ts';
import { measures } from './measures/index.ts';
import { SHAPE_ROWS } from './measures/shapes.ts';
import { driversHere } from './support/drivers.ts';
import { machine } from './support/machine.ts';

const USAGE = `usage: npm run bench [-- name …] [-- --json FILE] [-- --pods N] [-- --against COMMIT]
${measures.map(({ name, summary }) => `  ${name.padEnd(10)} ${summary}`).join('\n')}
  --against COMMIT  also run the benchmarks in that commit, in --rounds alternating rounds, and print the ratios
flags for beside and shapes:
  --rows A,B  run only these rows
              beside: ${BESIDE_ROWS.join(', ')}
              shapes: ${SHAPE_ROWS.join(', ')}
  --rounds N  the number of rounds (default 3)
  --alone     run only kubelab's components, and print absolute values instead of ratios
`;

type Cleanup = () => Promise<void> | void;

/**
 * Runs the benchmarks named on the command line, or all of them. Prints a table to standard output and
 * progress to standard error, and optionally writes the results as JSON.
 */
async function main(argv: readonly string[]): Promise<number> {
  const wanted = readArguments(argv);
  if (wanted === undefined) return 2;
  if (wanted.commit !== undefined) {
    const { commit, choices, pods, json } = wanted;
    const flags = ['--rounds=1'];
    if (choices.rows.length > 0) flags.push(`--rows=${choices.rows.join()}`);
    if (choices.isAlone) flags.push('--alone');
    if (pods !== undefined) flags.push(`--pods=${pods}`);
    const names = wanted.measures.map(({ name }) => name);
    return await runAgainst({ commit, names, rounds: choices.rounds, flags, json });
  }

  const drivers = await driversHere();
  const cleanups: Cleanup[] = [];
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => void cleanUp(cleanups).finally(() => process.exit(1)));
  // Each lab adds exit listeners that clean up its logs.
  process.setMaxListeners(0);

  process.stdout.write(`${HEADER}\n`);
  const report = [];
  for (const measure of wanted.measures) {
    const startMs = performance.now();
    const tell = (line: string) => process.stderr.write(`  … ${measure.name}: ${line}\n`);
    const defer = (cleanup: Cleanup) => void cleanups.push(cleanup);
    const rows = await runMeasure(measure, {
      drivers,
      choices: wanted.choices,
      pods: wanted.pods,
      tell,
      defer,
    });
    await cleanUp(cleanups);
    process.stdout.write(`${renderRows(measure.name, rows)}\n`);
    report.push({
      name: measure.name,
      tookSeconds: (performance.now() - startMs) / 1000,
      rows: rows.map((row) => ({ ...row, verdict: verdictOf(row) })),
    });
    // Write the JSON file after each benchmark, so that the results survive if a later benchmark is
    // interrupted.
    if (wanted.json !== undefined)
      await writeFile(
        wanted.json,
        `${JSON.stringify({ machine: machine(), measures: report }, undefined, 2)}\n`,
      );
  }
  return report.some(({ rows }) => rows.some((row) => verdictOf(row) === 'failed')) ? 1 : 0;
}

/** Runs one benchmark. If it throws, returns a row with the error, so that the other benchmarks still run. */
async function runMeasure(measure: Measure, context: Parameters<Measure['run']>[0]): Promise<readonly Row[]> {
  try {
    return await measure.run(context);
  } catch (error) {
    const [line = ''] = String(error instanceof Error ? error.message : error).split('\n');
    process.stderr.write(`${error instanceof Error ? (error.stack ?? line) : line}\n`);
    return [{ what: measure.summary, unit: 's', failed: line }];
  }
}

async function cleanUp(cleanups: Cleanup[]): Promise<void> {
  for (let cleanup = cleanups.pop(); cleanup !== undefined; cleanup = cleanups.pop()) await cleanup();
}

const OPTIONS = {
  json: { type: 'string' },
  against: { type: 'string' },
  rows: { type: 'string' },
  rounds: { type: 'string', default: '3' },
  pods: { type: 'string' },
  alone: { type: 'boolean', default: false },
  help: { type: 'boolean' },
} as const;

function readArguments(argv: readonly string[]) {
  try {
    const { values, positionals } = parseArgs({
      args: argv.filter((word) => word !== '--'), // npm forwards any extra `--` to the script
      allowPositionals: true,
      options: OPTIONS,
    });
    const unknown = positionals.find((name) => measures.every((measure) => measure.name !== name));
    if (unknown !== undefined) throw new TypeError(`unknown benchmark "${unknown}"`);
    if (values.help === true) throw new TypeError('benchmarks:');
    const picked = measures.filter(({ name, isOnlyByName }) =>
      positionals.length === 0 ? isOnlyByName !== true : positionals.includes(name),
    );
    const rows = values.rows?.split(',') ?? [];
    const unknownRow = rows.find((row) => ![...BESIDE_ROWS, ...SHAPE_ROWS].includes(row));
    if (unknownRow !== undefined) throw new TypeError(`unknown row "${unknownRow}"`);
    for (const name of ['rounds', 'pods'] as const)
      if (!/^[1-9]\d*$/.test(values[name] ?? '1')) throw new TypeError(`--${name} must be a positive number`);
    const pods = values.pods === undefined ? undefined : Number(values.pods);
    const choices = { rows, rounds: Number(values.rounds), isAlone: values.alone };
    const commit = values.against === undefined ? undefined : resolveCommit(values.against);
    if (values.against !== undefined && commit === undefined)
      throw new TypeError(`this clone does not have the commit "${values.against}"`);
    return { measures: picked, choices, pods, json: values.json, commit };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    process.stderr.write(`${error.message}\n${USAGE}`);
    return undefined;
  }
}

process.exitCode = await main(process.argv.slice(2));
