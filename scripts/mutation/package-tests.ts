/** Finds out which unit tests of a package reach each mutant, and whether one of them catches it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { idOf, instrument, type Mutant, mutantsOf } from './mutants.ts';
import { hashOf, load, save } from './saved.ts';
import { type Outcome, TestProcess } from './test-process.ts';

/** `over budget` means that the mutant survived the tests that ran, but that more tests reach it. */
export type Verdict = 'caught' | 'timed out' | 'survived' | 'over budget' | 'not reached';

/** What one test file does without a mutant. */
interface Baseline {
  /** The tests that pass. */
  readonly tests: Outcome['ended'];
  readonly failed: Outcome['failed'];
  /** The time that the file's hooks and top-level code take. */
  readonly setupMs: number;
  /** The mutants that the file's hooks and top-level code reach. */
  readonly reached: number[];
  /** The mutants that are reached while the sources load, such as those in constants. */
  readonly reachedOnLoad: number[];
}

interface Test {
  readonly file: string;
  readonly name: string;
  /** Changes when the test's file changes. */
  readonly key: string;
  readonly ms: number;
  readonly setupMs: number;
  readonly reached: ReadonlySet<number>;
  readonly reachedInSetup: ReadonlySet<number>;
}

/** The tests that have run with one mutant. */
interface Attempts {
  readonly passed: string[];
  killer?: {
    readonly key: string;
    readonly name: string;
    readonly hasTimedOut: boolean;
    /** Whether the test fails only after a long wait, so that other mutants should try other tests first. */
    readonly isSlow: boolean;
  };
}

const read = (file: string) => readFileSync(file, 'utf8');
const BASELINE_MS_MAX = 60_000;
/** A test may take four times its normal duration, plus one of these. `eventually` polls for 10 s. */
const WAIT_MS = 1_500;
const PATIENT_WAIT_MS = 12_000;
/** Allows for the modules that a test file is the first to import. */
const FILE_LOAD_MS = 50;

/** Returns the first tests, until their durations and the setup of their files add up to `budgetMs`. */
function withinBudget(tests: readonly Test[], budgetMs: number): Test[] {
  const files = new Set<string>();
  let spentMs = 0;
  return tests.filter(({ file, ms, setupMs }) => {
    const isAffordable = spentMs < budgetMs;
    spentMs += ms + (files.has(file) ? 0 : setupMs + FILE_LOAD_MS);
    files.add(file);
    return isAffordable;
  });
}

export class PackageTests {
  readonly #mutants: Mutant[] = [];
  readonly #sourcesPath = join(tmpdir(), 'instrumented.json');
  readonly #sourcesHash: string;
  readonly #shared = new TestProcess(this.#sourcesPath);
  readonly #tests = new Map<string, Test>();
  readonly #reachedOnLoad = new Set<number>();
  /** For each test, the mutants that it has caught. */
  readonly #catches = new Map<string, Mutant[]>();

  constructor(sourceFiles: readonly string[]) {
    const sources = sourceFiles.map((file) => {
      const [mutants, firstNumber] = [mutantsOf(file, read(file)), this.#mutants.length];
      this.#mutants.push(...mutants);
      return [pathToFileURL(file).href, instrument(read(file), mutants, firstNumber)];
    });
    writeFileSync(this.#sourcesPath, JSON.stringify(sources));
    this.#sourcesHash = hashOf(sources);
  }

  /** Runs a test file without a mutant. Returns the tests that fail, which are left out from now on. */
  async addTestFile(file: string): Promise<string[]> {
    const fileHash = hashOf(read(file));
    const key = hashOf(this.#sourcesHash, file, fileHash);
    const baseline = (load(key) as Baseline | undefined) ?? save(key, await this.#measure(file));

    const { setupMs } = baseline;
    const reachedInSetup = new Set(baseline.reached);
    for (const { test: name, ms, reached } of baseline.tests) {
      const key = hashOf(fileHash, name).slice(0, 12);
      this.#tests.set(name, { file, name, key, ms, setupMs, reached: new Set(reached), reachedInSetup });
    }
    for (const number of baseline.reachedOnLoad) this.#reachedOnLoad.add(number);
    return [...new Set(baseline.failed.map((name) => name ?? file))];
  }

  async #measure(file: string, isRetry = false): Promise<Baseline> {
    const record = (selection?: { tests: [] }) =>
      this.#shared.run({ file, isRecording: true, ...selection }, () => BASELINE_MS_MAX);
    const loaded = await record({ tests: [] });
    const { ended, failed, reached, totalMs } = await record();
    if (failed.length > 0) this.#shared.stop();
    // An earlier file may have changed the process, so try again in a new one.
    if (failed.length > 0 && !isRetry) return this.#measure(file, true);

    const testsMs = ended.reduce((sum, { ms }) => sum + ms, 0);
    return {
      tests: ended.filter(({ test }) => !failed.includes(test)),
      // A failed test also fails the suites around it.
      failed: failed.some(Boolean) ? failed.filter(Boolean) : failed,
      setupMs: Math.max(0, totalMs - testsMs),
      reached,
      reachedOnLoad: loaded.reached.filter((number) => !reached.includes(number)),
    };
  }

  /** Runs the likeliest tests until one fails, or until their normal durations add up to `budgetMs`. */
  async judge(mutant: Mutant, budgetMs: number): Promise<Verdict> {
    const number = this.#mutants.findIndex((other) => idOf(other) === idOf(mutant));
    const key = hashOf(idOf(mutant), read(mutant.file));
    const attempts = (load(key) as Attempts | undefined) ?? { passed: [] };
    const { killer } = attempts;
    const candidates = this.#candidates(mutant, number, killer?.name);
    if (killer !== undefined && this.#tests.get(killer.name)?.key !== killer.key) delete attempts.killer;

    const affordable = withinBudget(candidates, budgetMs);
    // A mutant that is reached while the sources load needs a process that loads them again.
    using own = this.#reachedOnLoad.has(number) ? new TestProcess(this.#sourcesPath) : undefined;

    while (attempts.killer === undefined) {
      const left = affordable.filter((test) => !attempts.passed.includes(test.key));
      const [first] = left;
      if (first === undefined) break;

      // Tests run in the order of their file, so a test that has caught other mutants runs alone.
      const isLikely = ({ name }: Test) =>
        name === killer?.name || this.#catches.get(name)?.some(({ file }) => file === mutant.file);
      const tests = isLikely(first) ? [first] : left.filter(({ file }) => file === first.file);
      await this.#attempt(own ?? this.#shared, number, tests, attempts);
      save(key, attempts);
    }

    if (attempts.killer !== undefined) {
      const { name, hasTimedOut, isSlow } = attempts.killer;
      if (!isSlow) this.#catches.set(name, [...(this.#catches.get(name) ?? []), mutant]);
      return hasTimedOut ? 'timed out' : 'caught';
    }
    if (candidates.length === 0) return 'not reached';
    return affordable.length < candidates.length ? 'over budget' : 'survived';
  }

  /** Returns the tests in which the mutant can make a difference, with the likeliest and quickest first. */
  #candidates(mutant: Mutant, number: number, lastKiller: string | undefined): Test[] {
    const usesFile = ({ reached }: Test) =>
      reached.values().some((n) => this.#mutants[n]?.file === mutant.file);
    const isIndirect = (test: Test) =>
      test.reachedInSetup.has(number) ||
      (this.#reachedOnLoad.has(number) && (dirname(test.file) === dirname(mutant.file) || usesFile(test)));

    // A test that is one of few to reach the lines around the mutant is probably about those lines.
    const tests = [...this.#tests.values()];
    const nearby = this.#mutants
      .flatMap(({ file, line }, n) => (file === mutant.file && Math.abs(line - mutant.line) <= 8 ? n : []))
      .map((n) => ({ n, testCount: tests.filter(({ reached }) => reached.has(n)).length }));
    const rarity = ({ reached }: Test) =>
      Math.max(0, ...nearby.map(({ n, testCount }) => (reached.has(n) ? 1 / testCount : 0)));

    const likelihood = (test: Test) => {
      if (test.name === lastKiller) return Number.POSITIVE_INFINITY;
      const catches = (this.#catches.get(test.name) ?? []).filter(({ file }) => file === mutant.file);
      const nearness = Math.max(0, ...catches.map(({ line }) => 1 / (5 + Math.abs(line - mutant.line))));
      const isOwnFile = test.file === mutant.file.replace(/\.ts$/, '.test.ts');
      const isNeighbour = dirname(test.file) === dirname(mutant.file);
      const weight = 1 + 100 * nearness + 200 * rarity(test) + (isOwnFile ? 20 : 0) + (isNeighbour ? 5 : 0);
      return (test.reached.has(number) ? weight : weight / 20) / (test.ms + test.setupMs + 50);
    };

    return tests
      .filter((test) => test.reached.has(number) || isIndirect(test))
      .map((test) => ({ test, likelihood: likelihood(test) }))
      .toSorted((a, b) => b.likelihood - a.likelihood)
      .map(({ test }) => test);
  }

  /** Runs tests of one file with the mutant, and adds the result to `attempts`. */
  async #attempt(mutated: TestProcess, mutant: number, tests: Test[], attempts: Attempts): Promise<void> {
    const { ended, failed, timeout } = await this.#run(mutated, tests, mutant);
    if (failed.length === 0) return void attempts.passed.push(...tests.map(({ key }) => key));

    // If a hook failed, any of the tests shows that again.
    const suspect = tests.find(({ name }) => failed.includes(name)) ?? tests[0];
    if (suspect === undefined) return;
    const hasPassed = ({ name }: Test) => !failed.includes(name) && ended.some(({ test }) => test === name);
    attempts.passed.push(...tests.filter(hasPassed).map(({ key }) => key));

    // A failure only counts if the test then passes without the mutant, and fails again with it. The second
    // run gives a test that polls the time to reach its own deadline, because the mutant may only have
    // delayed it.
    const waitMs = timeout === 'waiting' ? PATIENT_WAIT_MS : WAIT_MS;
    const again =
      (await this.#passesUnchanged(suspect)) && (await this.#run(mutated, [suspect], mutant, waitMs));
    if (!again || again.failed.length === 0) return void attempts.passed.push(suspect.key);

    const hasTimedOut = again.timeout !== undefined;
    attempts.killer = { key: suspect.key, name: suspect.name, hasTimedOut, isSlow: timeout !== undefined };
  }

  async #passesUnchanged(test: Test): Promise<boolean> {
    const passes = async () => (await this.#run(this.#shared, [test])).failed.length === 0;
    if (await passes()) return true;

    // A mutant may have damaged the process.
    this.#shared.stop();
    return passes();
  }

  #run(process: TestProcess, tests: readonly Test[], mutant = -1, waitMs = WAIT_MS): Promise<Outcome> {
    const run = { file: tests[0]?.file ?? '', tests: tests.map(({ name }) => name), mutant };
    return process.run(run, (name) => waitMs + 4 * (this.#tests.get(name)?.ms ?? BASELINE_MS_MAX));
  }

  [Symbol.dispose](): void {
    this.#shared.stop();
  }
}
