/** Runs generated sequences in the dashboard. docs/internals/testing.md lists the variables. */
import { verifySeeds } from '../verify.ts';
import { DASHBOARD } from './run.ts';

await verifySeeds(DASHBOARD, { hollow: '1-20' });
