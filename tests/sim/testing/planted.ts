import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/** A bug to insert into one line of the store. `from` must occur exactly once in the file. */
export interface PlantedBug {
  readonly name: string;
  /**
   * A seed that is known to detect the bug. It is tried first, to avoid a search. A code change may make it
   * stop working.
   */
  readonly seed?: number;
  /** Path below `packages/`. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

export interface Finding {
  readonly seed: number;
  /** The name of the check, or the ID of the invariant, that detected the planted bug. */
  readonly by: string;
  readonly text: string;
}

const ROOT = resolve(import.meta.dirname, '../../..');
const COPIED = ['component-base', 'rpc', 'raft-consensus', 'etcd-lite'];

/** A copy of the sources, with the other modules linked in, into which bugs can be planted. */
export class SourceCopy {
  readonly #folder = mkdtempSync(join(tmpdir(), 'kubelab-planted-'));

  constructor() {
    const modules = join(this.#folder, 'node_modules');
    mkdirSync(join(modules, '@kubelab'), { recursive: true });
    for (const name of readdirSync(join(ROOT, 'node_modules'))) {
      if (name.startsWith('.') || name === '@kubelab' || name === 'raft-consensus') continue;
      symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
    }
    for (const path of ['package.json', 'proto', 'tests/sim'])
      cpSync(join(ROOT, path), join(this.#folder, path), { recursive: true });
    for (const name of COPIED) {
      const copy = join(this.#folder, 'packages', name);
      mkdirSync(copy, { recursive: true });
      cpSync(join(ROOT, 'packages', name, 'src'), join(copy, 'src'), { recursive: true });
      cpSync(join(ROOT, 'packages', name, 'package.json'), join(copy, 'package.json'));
      symlinkSync(copy, join(modules, name === 'raft-consensus' ? name : `@kubelab/${name}`));
    }
  }

  /**
   * Runs the simulation with the planted bug, using seeds 1 to `seedMax`. Returns undefined if no seed
   * exposes the bug.
   */
  find(bug: PlantedBug | undefined, seedMax: number, timeoutMs: number): Finding | undefined {
    const seed = bug?.seed;
    const tryKnownSeed = () => (seed === undefined ? undefined : this.#search(seed, seed, timeoutMs));
    return this.#with(bug, () => tryKnownSeed() ?? this.#search(1, seedMax, timeoutMs));
  }

  #with<T>(bug: Omit<PlantedBug, 'name'> | undefined, fn: () => T): T {
    if (bug === undefined) return fn();
    const { file, from, to } = bug;
    const path = join(this.#folder, 'packages', file);
    const source = readFileSync(path, 'utf8');
    const pieces = source.split(from);
    if (pieces.length !== 2) throw new Error(`"${from}" occurs ${pieces.length - 1} times in ${file}`);
    writeFileSync(path, pieces.join(to));
    try {
      return fn();
    } finally {
      writeFileSync(path, source);
    }
  }

  /**
   * Applies `bug` and runs the tests in `file` that match the pattern `titles`. Returns true if any of them
   * fails.
   */
  fails(bug: Omit<PlantedBug, 'name'> | undefined, file: string, titles: string): boolean {
    const path = join(this.#folder, 'tests/sim', file);
    return this.#with(bug, () => {
      const args = ['--test', '--test-reporter=tap', `--test-name-pattern=${titles}`, path];
      // Remove NODE_TEST_CONTEXT, because the test runner would otherwise treat the process as one of its
      // children and run nothing.
      const { NODE_TEST_CONTEXT: _, ...env } = process.env;
      const { stdout, status } = spawnSync(process.execPath, args, { encoding: 'utf8', env });
      if (!/^# tests [1-9]/m.test(stdout)) throw new Error(`no test ran: ${stdout.slice(-1000)}`);
      return status !== 0;
    });
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #search(seedMin: number, seedMax: number, timeoutMs: number): Finding | undefined {
    const main = join(this.#folder, 'tests/sim/main.ts');
    const { stdout, stderr, signal } = spawnSync(
      process.execPath,
      [main, '--seeds', `${seedMin}-${seedMax}`, '--events', '6000'],
      { encoding: 'utf8', timeout: timeoutMs },
    );
    if (signal !== null)
      throw new Error(`the simulation did not finish within ${timeoutMs} ms: ${stdout.slice(-300)}`);
    const found =
      /^seed (\d+): (?:Violation: ([\w-]+)|\w+: invariant ([\w-]+) broken|\w+: ([A-Z]+-\d+))(.*)$/m.exec(
        stdout,
      );
    if (found !== null) {
      const [, seed, ...words] = found;
      return {
        seed: Number(seed),
        by: words.find((word) => word !== undefined) ?? '',
        text: words.at(-1) ?? '',
      };
    }
    // Throw on any other output. It means that the modified code did not run, which must not count as
    // detecting the bug.
    if (stderr !== '' || !stdout.includes(`seed ${seedMax}: `) || /^replay/m.test(stdout))
      throw new Error(`the search itself failed: ${stderr}${stdout.slice(-1000)}`);
    return undefined;
  }
}
