/** The sequences that check data, as `verify.ts` runs them. */
import { existsSync } from 'node:fs';
import { findBusybox } from '../../support/test-image.ts';
import type { Kind } from '../verify.ts';
import { isValid } from './allowed.ts';
import { generate } from './generate.ts';
import { SQLITE } from './pods.ts';
import { runSequence } from './run.ts';
import type { DataSequence } from './sequence.ts';

export const DATA: Kind<DataSequence> = {
  file: 'tests/sequences/data/generated.long.test.ts',
  generate,
  isValid,
  run: runSequence,
  unavailable: () =>
    (!findBusybox() && 'no static busybox is installed') ||
    (!existsSync(SQLITE) && 'sqlite3 is not installed') ||
    (!existsSync('/dev/loop-control') && 'this machine has no loop devices'),
};
