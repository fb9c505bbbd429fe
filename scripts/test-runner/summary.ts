const SLOWEST_FILES_SHOWN = 10;

/** Matches expected skip reasons, which apply even on a machine that has every tool installed. */
const EXPECTED_SKIP =
  /^(needs etcd \S+ or later, but 3\.[5-9]|the engine refuses to remove|this version of Kubernetes does not serve)/;
/** These variables name programs and clusters that CI does not provide. */
const WITHOUT_PROGRAM = /^KUBELAB_TEST_(CRIO|CRICTL|HELM|KUBECONFIG) is not set/;
/** Tests of something that GitHub's Ubuntu runners have, or lack, and that a job cannot change. */
const OTHER_MACHINE = /^(this kernel has IPVS|it is installed$|needs cgroup v1$|kpt, )/;

/** The results of some tests. Each failure and skip is a line that starts with the test's file. */
export interface Totals {
  readonly passed: number;
  readonly failures: readonly string[];
  readonly skips: readonly string[];
}

/** Collects the results of a test run, and prints a summary when the run ends. */
export class Summary {
  readonly #failsOnSkips: boolean;
  readonly #failures: string[] = [];
  readonly #skips: string[] = [];
  readonly #flaky: string[] = [];
  readonly #secondsByFile = new Map<string, number>();
  #passed = 0;

  constructor(env: NodeJS.ProcessEnv) {
    this.#failsOnSkips = env.CI === 'true' && env.KUBELAB_TEST_MAY_SKIP !== '1';
  }

  pass(): void {
    this.#passed++;
  }

  fail(file: string, name: string): void {
    this.#failures.push(`${file}: ${name}`);
  }

  skip(file: string, name: string, reason: string | boolean): void {
    if (typeof reason === 'boolean' || reason === '')
      return this.fail(file, `${name}: a skipped test must say what is missing`);
    if (
      this.#failsOnSkips &&
      ![EXPECTED_SKIP, WITHOUT_PROGRAM, OTHER_MACHINE].some((known) => known.test(reason))
    )
      return this.fail(file, `${name}: must not be skipped when CI=true (${reason})`);
    this.#skips.push(`${file}: ${name}: ${reason}`);
  }

  time(file: string, ms: number): void {
    this.#secondsByFile.set(file, Math.round(ms / 1000));
  }

  get totals(): Totals {
    return { passed: this.#passed, failures: this.#failures, skips: this.#skips };
  }

  add({ passed, failures, skips }: Totals): void {
    this.#passed += passed;
    this.#failures.push(...failures);
    this.#skips.push(...skips);
  }

  /** Records failures that did not recur when their file ran again. */
  flaky(failures: readonly string[]): void {
    this.#flaky.push(...failures);
  }

  get hasPassed(): boolean {
    return this.#failures.length === 0 && this.#passed > 0;
  }

  lines(): string[] {
    const slowest = [...this.#secondsByFile].toSorted(([, a], [, b]) => b - a).slice(0, SLOWEST_FILES_SHOWN);
    const flaky = this.#flaky.length === 0 ? '' : `, ${this.#flaky.length} flaky`;
    return [
      ...slowest.map(([file, seconds]) => `${`${seconds} s`.padEnd(9)}${file}`),
      ...this.#skips.map((skip) => `skipped  ${skip}`),
      ...this.#flaky.map((failure) => `flaky    ${failure}`),
      ...this.#failures.map((failure) => `failed   ${failure}`),
      `${this.#passed} passed, ${this.#failures.length} failed, ${this.#skips.length} skipped${flaky}`,
    ];
  }
}
