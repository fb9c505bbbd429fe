/**
 * For a file whose tests share one lab. A test that is selected alone first runs the prerequisites that are declared before it, and a
 * prerequisite that fails makes the later tests fail at once.
 */
import { test as nodeTest, type TestContext, type TestOptions } from 'node:test';

type Body = (t: TestContext) => unknown;
type Arguments = [title: string, body: Body] | [title: string, options: TestOptions, body: Body];

const prerequisites: Body[] = [];

function normalize(args: Arguments): [string, TestOptions, Body] {
  return args.length === 2 ? [args[0], {}, args[1]] : args;
}

export function test(...args: Arguments): void {
  const [title, options, body] = normalize(args);
  const earlier = [...prerequisites];
  void nodeTest(title, options, async (t) => {
    for (const run of earlier) await run(t);
    await body(t);
  });
}

/** A test that leaves something that later tests need. */
export function prerequisite(...args: Arguments): void {
  const [title, options, body] = normalize(args);
  let result: unknown;
  const once: Body = (t) => (result ??= Promise.resolve(t).then(body));
  test(title, options, once);
  if (options.skip === undefined || options.skip === false) prerequisites.push(once);
}
