import { join, relative, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { run } from 'node:test';
import { spec, type TestEvent } from 'node:test/reporters';
import { ROOT } from './lanes.ts';
import type { Summary } from './summary.ts';

export interface ProcessOptions {
  /** The timeout after which the process is stopped and reported as failed. */
  readonly limitMs: number;
  /** Whether the files are loaded by `batch.ts`. If false, there must be exactly one file. */
  readonly isBatch: boolean;
  /** Selects tests by their titles. */
  readonly pattern?: string | undefined;
  /** Additional environment variables. */
  readonly env?: NodeJS.ProcessEnv;
  /** Stops the process. */
  readonly signal?: AbortSignal;
}

const BATCH = join(import.meta.dirname, 'batch.ts');
const FAIL_ON_INTERNAL_ERRORS = join(ROOT, 'packages/component-base/src/testing/internal-errors.ts');
/** Matches the totals that Node's test runner prints. They are dropped, because `Summary` prints its own. */
const TOTAL = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;
/**
 * How long a test process may take to exit after it has sent all its results. The limit is needed because
 * Node.js can deadlock while exiting (nodejs/node#54918).
 */
const EXIT_MS = { batch: 3000, file: 60_000 };

const abbreviate = (message: string) => message.replace(/\s+/g, ' ').slice(0, 400);

/**
 * Runs test files in one process, adds their results to the summary, and returns the text that reports them.
 */
export function runProcess(files: readonly string[], summary: Summary, options: ProcessOptions): Readable {
  const name = files.length === 1 ? files.join() : `${files[0]} and ${files.length - 1} more`;
  return Readable.from(count(name, summary, eventsOf(files, options))).pipe(new spec());
}

async function* eventsOf(files: readonly string[], options: ProcessOptions) {
  const { limitMs, isBatch, pattern, env, signal } = options;
  const paths = files.map((file) => resolve(ROOT, file));
  const stopping = new AbortController();
  const running = new Set<string>();
  let hasReported = false;
  // Enforce the process timeout with a timer, because the `timeout` option of `run` only applies to
  // individual tests.
  let timer = setTimeout(() => {
    const doing = running.size === 0 ? 'no test was running' : `running: ${[...running].join(' > ')}`;
    stopping.abort(new Error(`the process was stopped after ${limitMs / 1000} s (${doing})`));
  }, limitMs);
  const events: AsyncIterable<TestEvent> = run({
    ...(isBatch ? { files: [BATCH], argv: paths } : { files: paths }),
    ...(pattern === undefined ? {} : { testNamePatterns: [new RegExp(pattern)] }),
    cwd: ROOT,
    execArgv: ['--import', FAIL_ON_INTERNAL_ERRORS],
    // Each test process collects its own internal errors.
    env: {
      ...process.env,
      ...env,
      KUBELAB_INTERNAL_ERRORS_FILE: undefined,
    },
    signal: AbortSignal.any([stopping.signal, signal ?? stopping.signal]),
  });
  for await (const event of events) {
    const { type, data } = event;
    if (hasReported && stopping.signal.aborted) continue;
    if (type === 'test:dequeue' && !isFile(data.name)) running.add(data.name);
    if (type === 'test:complete') running.delete(data.name);
    if (type === 'test:summary' && data.file !== undefined && !stopping.signal.aborted) {
      hasReported = true;
      clearTimeout(timer);
      // A process writes its coverage while it exits.
      const exitsQuickly = isBatch && process.env.NODE_V8_COVERAGE === undefined;
      timer = setTimeout(() => stopping.abort(), EXIT_MS[exitsQuickly ? 'batch' : 'file']);
    }
    yield event;
    // In a batch, each file is a suite, which reports its own duration.
    if (type === 'test:summary' && data.file !== undefined && !isBatch) {
      const message = `${files.join()} took ${Math.round(data.duration_ms / 1000)} s`;
      yield { type: 'test:diagnostic', data: { message, nesting: 0, level: 'info' } } satisfies TestEvent;
    }
  }
  clearTimeout(timer);
}

const isFile = (testName: string) => /(\.test|batch)\.ts$/.test(testName);

/** For a hook, Node's own message only says which kind of hook failed. */
function reasonOf({ message, cause }: Error): string {
  return cause instanceof Error && cause.message !== message ? `${message}: ${cause.message}` : message;
}

async function* count(name: string, summary: Summary, events: AsyncIterable<TestEvent>) {
  for await (const event of events) {
    const { type, data } = event;
    const declaredIn = data !== undefined && 'file' in data ? relative(ROOT, data.file ?? ROOT) : '';
    const file = declaredIn.endsWith('.test.ts') ? declaredIn : name;
    if (type === 'test:diagnostic' && TOTAL.test(data.message)) continue;
    if (type === 'test:summary' && declaredIn !== '') summary.time(name, data.duration_ms);
    // Record failed suites too, because a failing hook fails its suite without failing any test.
    if (type === 'test:fail' && Reflect.get(data.details.error, 'failureType') !== 'subtestsFailed')
      summary.fail(file, `${data.name}: ${abbreviate(reasonOf(data.details.error))}`);
    if (type === 'test:pass' && data.skip !== undefined) summary.skip(file, data.name, data.skip);
    // Do not count files as tests. Node reports a file with no selected tests as a passing test.
    else if (type === 'test:pass' && data.details.type !== 'suite' && !isFile(data.name)) summary.pass();
    yield event;
  }
}
