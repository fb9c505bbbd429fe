/**
 * For a file whose quick and slow tests share their set-up. It normally declares only the quick ones. `npm run test:long` finds it by its
 * import of `longTest`, and runs it with `KUBELAB_TEST_THOROUGH=1`, which declares only the slow ones.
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
