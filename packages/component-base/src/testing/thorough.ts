/**
 * Lets quick and slow tests share their setup in one file. By default, only the quick tests run. With
 * `KUBELAB_TEST_THOROUGH=1`, only the slow tests run. A `*.long.test.ts` file beside it sets that variable
 * and imports the file.
 */
import { test as nodeTest, type TestFn, type TestOptions } from 'node:test';

interface Declare {
  (title: string, body: TestFn): void;
  (title: string, options: TestOptions, body: TestFn): void;
}

const ignore: Declare = () => undefined;

export const isThorough = process.env['KUBELAB_TEST_THOROUGH'] === '1';
export const test: Declare = isThorough ? ignore : nodeTest;
export const longTest: Declare = isThorough ? nodeTest : ignore;

/**
 * Returns how often a randomized test repeats its work: a fifth of `full` by default, and all of it in a
 * thorough run.
 */
export const repetitions = (full: number): number => (isThorough ? full : Math.ceil(full / 5));
