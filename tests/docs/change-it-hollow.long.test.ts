import { suite } from 'node:test';
import { editSteps } from '../support/edit-steps.ts';

suite('changing the code of a hollow lab', () =>
  editSteps(['--driver', 'hollow', '--timings', 'kubernetes']));
