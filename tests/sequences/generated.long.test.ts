// needs: engine
/** Runs generated sequences of commands against a model. docs/internals/testing.md lists the variables. */
import { COMMANDS } from './kind.ts';
import { verifySeeds } from './verify.ts';

await verifySeeds(COMMANDS, { hollow: '1-40', netns: '1-3', docker: '1-3' });
