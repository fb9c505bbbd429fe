/**
 * Mutation testing: makes small changes to the sources, one at a time, and prints those that no unit test of
 * the same package notices. docs/internals/testing.md describes the method.
 */
import { existsSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { parse } from 'yaml';
import { exitWithUsageError } from '../test-runner/options.ts';
import { idOf, type Mutant, mutantsOf } from './mutants.ts';
import { PackageTests, type Verdict } from './package-tests.ts';
import { runInSandbox } from './sandbox.ts';
import { CACHE, hashOf } from './saved.ts';

const USAGE =
  'Usage: npm run mutate -- [--sample COUNT] [--seed WORD] [--budget SECONDS] FOLDER|FILE|PAGE.md...';
const HARMLESS = 'scripts/mutation/harmless.yaml';
const NOT_PRODUCT = /\.test\.ts$|\.d\.ts$|\/(testing|e2e|generated)[/.]/;

const read = (file: string) => readFileSync(file, 'utf8');
const packageOf = (file: string) => file.split('/', 2).join('/');

/** Returns the source files in a folder, or those that a page of the manual links to. */
function sourcesAt(path: string): string[] {
  if (!existsSync(path)) exitWithUsageError(`${path} does not exist`);
  const linked = () =>
    [...read(path).matchAll(/\]\(([^):]+\.ts)\)/g)].map(([, to]) => join(dirname(path), `${to}`));
  const files = (path.endsWith('.md') ? linked() : globSync([path, `${path}/**/*.ts`]))
    .map((file) => relative('.', file))
    .filter((file) => /^packages\/[^/]+\/src\/.*\.ts$/.test(file) && !NOT_PRODUCT.test(file));
  return files.length > 0 ? files : exitWithUsageError(`${path} has no source files of a package`);
}

/**
 * Returns a random sample in the order of the sources. Edits of other lines do not change a mutant's chance.
 */
function sampleOf(mutants: readonly Mutant[], count: number, seed: string): Mutant[] {
  const lots = mutants.map((mutant) => hashOf(seed, idOf(mutant)));
  const drawn = new Set(lots.toSorted().slice(0, count));
  return mutants.filter((_, index) => drawn.has(lots[index] ?? ''));
}

async function testPackage(folder: string, files: readonly string[]): Promise<void> {
  const all = files.flatMap((file) => mutantsOf(file, read(file)));
  const mutants = sampleOf(all, sample, flags.seed);
  console.log(`${folder}: testing ${mutants.length} of ${all.length} mutants`);
  for (const file of files)
    for (const change of Object.keys(harmless[file] ?? {}))
      if (!all.some((mutant) => idOf(mutant) === idOf({ file, change })))
        console.log(`outdated note in ${HARMLESS}: ${idOf({ file, change })}`);

  using tests = new PackageTests([...new Set(mutants.map(({ file }) => file))]);
  for (const file of globSync(`${folder}/src/**/*.test.ts`).toSorted())
    if (!/\.(e2e|long)\.test\.ts$/.test(file))
      for (const name of await tests.addTestFile(file))
        console.log(`fails without a mutant, left out: ${name}`);

  const counts = { caught: 0, 'timed out': 0, harmless: 0, survived: 0, 'over budget': 0, 'not reached': 0 };
  for (const mutant of mutants) {
    const verdict: Verdict = await tests.judge(mutant, budgetMs);
    const isCaught = verdict === 'caught' || verdict === 'timed out';
    const isNoted = harmless[mutant.file]?.[mutant.change] !== undefined;
    counts[isNoted && !isCaught ? 'harmless' : verdict]++;

    const place = `${mutant.file}:${mutant.line}  ${mutant.change}`;
    if (isCaught && isNoted) console.log(`caught, but noted as harmless: ${place}`);
    if (!isCaught && !isNoted) console.log(`${verdict}: ${place}`);
  }

  const caught = counts.caught + counts['timed out'];
  const rate = (total: number) => `${caught} of ${total} (${((100 * caught) / (total || 1)).toFixed(1)} %)`;
  const details = Object.entries(counts).map(([name, count]) => `${count} ${name}`);
  console.log(`${folder}: ${details.join(', ')}`);
  console.log(
    `${folder}: caught ${rate(mutants.length)}; without harmless mutants, ${rate(mutants.length - counts.harmless)}`,
  );
}

const { values: flags, positionals: paths } = parseArgs({
  options: {
    sample: { type: 'string', default: 'Infinity' },
    seed: { type: 'string', default: '1' },
    budget: { type: 'string', default: '5' },
  },
  allowPositionals: true,
});
const [sample, budgetMs] = [Number(flags.sample), 1000 * Number(flags.budget)];
if (paths.length === 0 || !(sample >= 1 && budgetMs > 0)) exitWithUsageError(USAGE);
const sources = [...new Set(paths.flatMap(sourcesAt))].toSorted();

// The command starts itself again as the first process of a sandbox.
if (process.env.KUBELAB_MUTATION_SANDBOX === undefined) {
  if (process.platform !== 'linux')
    exitWithUsageError('Mutation testing needs Linux, to isolate the mutants');
  mkdirSync(CACHE, { recursive: true });
  process.env.KUBELAB_MUTATION_SANDBOX = '1';
  process.env.NODE_COMPILE_CACHE = resolve(CACHE, 'compiled');
  process.exit(
    await runInSandbox(resolve(CACHE), [process.execPath, ...process.execArgv, ...process.argv.slice(1)]),
  );
}

/** For each file, the changes that no user could notice, and why. */
const harmless: Record<string, Record<string, string>> = (existsSync(HARMLESS) && parse(read(HARMLESS))) ||
{};
for (const [folder, files] of Map.groupBy(sources, packageOf)) await testPackage(folder, files);
