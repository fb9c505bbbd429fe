/**
 * Test helpers for a file whose tests share one lab.
 *
 * Each test first runs any earlier `prerequisite` that has not run yet, so that it also works alone or as a
 * `longTest`. If a prerequisite fails, the later tests fail immediately.
 */
import type { TestContext, TestOptions } from 'node:test';
import * as lanes from '@kubelab/component-base/testing';

type Body = (t: TestContext) => unknown;
type Arguments = [title: string, body: Body] | [title: string, options: TestOptions, body: Body];

const prerequisites: Body[] = [];

function normalize(args: Arguments): [string, TestOptions, Body] {
  return args.length === 2 ? [args[0], {}, args[1]] : args;
}

function withPrerequisites(declare: typeof lanes.test): (...args: Arguments) => void {
  return (...args) => {
    const [title, options, body] = normalize(args);
    const earlier = [...prerequisites];
    declare(title, options, async (t) => {
      for (const run of earlier) await run(t);
      await body(t);
    });
  };
}

export const test = withPrerequisites(lanes.test);
export const longTest = withPrerequisites(lanes.longTest);

/** Declares a test that sets up state that later tests depend on. */
export function prerequisite(...args: Arguments): void {
  const [title, options, body] = normalize(args);
  let result: unknown;
  const once: Body = (t) => (result ??= Promise.resolve(t).then(body));
  test(title, options, once);
  if (options.skip === undefined || options.skip === false) prerequisites.push(once);
}
