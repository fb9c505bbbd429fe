// needs: engine
/** Runs generated sequences that check data. docs/internals/testing.md lists the variables. */
import { verifySeeds } from '../verify.ts';
import { DATA } from './kind.ts';

await verifySeeds(DATA, { netns: '1-6', docker: '1-3' });
