/** Fixtures for the tests of other packages. */
export { SMALL_LAB, testAllocator, testPlan } from '../testing/plans.ts';
export { dockerScript, onlyPrograms } from '../testing/programs.ts';
