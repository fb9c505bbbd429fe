/** The sequences that check objects, settings and processes, as `verify.ts` runs them. */
import { findBusybox } from '../support/test-image.ts';
import { isValid } from './allowed.ts';
import { generate } from './generate.ts';
import { runSequence } from './run.ts';
import type { Sequence } from './sequence.ts';
import type { Kind } from './verify.ts';

export const COMMANDS: Kind<Sequence> = {
  file: 'tests/sequences/generated.long.test.ts',
  generate,
  isValid,
  run: runSequence,
  unavailable: ({ steps }) =>
    steps.some((step) => step.do === 'load') && !findBusybox() && 'no static busybox is installed',
};
