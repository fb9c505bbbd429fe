/**
 * A process that runs selected tests again and again, with one mutant switched on or none. It loads the
 * sources once, because that takes far longer than most tests. Only the test file is loaded again for each
 * run.
 *
 * This file is the process's test reporter, and it replaces `node:test` for the test files.
 */
import { readFileSync } from 'node:fs';
import { flushCompileCache, registerHooks } from 'node:module';
import * as nodeTest from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { pathToFileURL } from 'node:url';
import { takeInternalErrors } from '../../packages/component-base/src/testing/internal-errors.ts';
import { activeMs } from './active-time.ts';

export interface Run {
  readonly file: string;
  /** The full names of the tests to run. The default is all tests. */
  readonly tests?: readonly string[];
  readonly mutant?: number;
  /** Whether to report the mutants that each test reaches. */
  readonly isRecording?: boolean;
}

export type Report =
  | { readonly type: 'start'; readonly test: string }
  | { readonly type: 'end'; readonly test: string; readonly ms: number; readonly reached: number[] }
  | { readonly type: 'fail'; readonly test: string | undefined }
  /** `reached` has the mutants that were reached outside the tests, for example in hooks. */
  | { readonly type: 'done'; readonly reached: number[] };

const send = (report: Report) => process.send?.(report);

// The process handles one run at a time.
let run: Run = { file: '' };
let [runCount, hasFailed] = [0, false];
/** The full name of each test that has started, by its title. */
const started = new Map<string, string>();
/** The mutants that each running test has reached, and those that were reached while no test ran. */
const running = new Set<Set<number>>();
const outside = new Set<number>();

const $mutation = {
  active: -1,
  isRecording: false,
  reach(mutant: number): void {
    if (this.isRecording) for (const reached of running.size > 0 ? running : [outside]) reached.add(mutant);
  },
  compare(mutant: number, value: unknown, mutated: false | (() => unknown)): unknown {
    try {
      if (mutated && !Object.is(mutated(), value)) this.reach(mutant);
    } catch {
      // The mutant throws where the original does not.
      this.reach(mutant);
    }
    return value;
  },
};

const isSelected = (title: string) =>
  run.tests?.some((name) => ` > ${name} > `.includes(` > ${title} > `)) ?? true;

type Declaration<Body> =
  [title: string, body: Body] | [title: string, options: nodeTest.TestOptions, body: Body];

export async function test(...args: Declaration<(t: nodeTest.TestContext) => unknown>): Promise<void> {
  const [title, options, body] = args.length === 2 ? [args[0], {}, args[1]] : args;
  if (!isSelected(title)) return;

  await nodeTest.test(title, options, async (t) => {
    if (hasFailed && !run.isRecording) return;
    const [name, reached, startMs] = [t.fullName, new Set<number>(), activeMs('self')];
    started.set(title, name);
    running.add(reached);
    send({ type: 'start', test: name });

    try {
      await body(t);
    } catch (error) {
      hasFailed = true;
      throw error;
    } finally {
      // This hook runs after the test's own.
      t.after(() => {
        running.delete(reached);
        send({ type: 'end', test: name, ms: activeMs('self') - startMs, reached: [...reached] });
        // As in `npm test`, an error that a component catches and reports as a bug is a failure.
        if (takeInternalErrors(/./).length > 0) throw new Error('a component reported an internal error');
      });
    }
  });
}

export function suite(...args: Declaration<nodeTest.SuiteFn>): void {
  const [title, options, body] = args.length === 2 ? [args[0], {}, args[1]] : args;
  if (isSelected(title)) void nodeTest.suite(title, options, body);
}

export { suite as describe, test as it };
export { after, afterEach, before, beforeEach, mock } from 'node:test';

export default async function* reporter(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const { type, data } of events) {
    if (type === 'test:fail') send({ type: 'fail', test: started.get(data.name) });
    if ((type === 'test:pass' || type === 'test:fail') && data.nesting === 0) {
      // The process is killed in the end, so it cannot save its compile cache on exit.
      if (run.isRecording) flushCompileCache();
      send({ type: 'done', reached: [...outside] });
      process.channel?.ref();
    }
  }
  yield '';
}

function start(next: Run): void {
  [run, hasFailed] = [next, false];
  for (const collection of [started, running, outside]) collection.clear();
  takeInternalErrors(/./);
  $mutation.active = run.mutant ?? -1;
  $mutation.isRecording = run.isRecording ?? false;

  // Without the channel, Node.js notices a test that waits for something that can never happen.
  process.channel?.unref();
  void nodeTest.suite(run.file, () => import(`${pathToFileURL(run.file).href}?${++runCount}`));
}

/** The instrumented sources, by URL. */
const sources = new Map<string, string>(JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')));
registerHooks({
  resolve: (specifier, context, next) =>
    next(
      specifier === 'node:test' && context.parentURL?.startsWith('file:') ? import.meta.url : specifier,
      context,
    ),
  load(url, context, next) {
    const source = sources.get(url);
    return source === undefined ? next(url, context) : { format: 'module', source, shortCircuit: true };
  },
});
Object.assign(globalThis, { $mutation });
process.on('message', start);
