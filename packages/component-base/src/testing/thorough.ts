/**
 * Whether all checks of a suite run. A `*.long.test.ts` imports the suite's file for that, while `npm test` only runs one quick check
 * for each capability.
 */
export const isThorough = process.argv[1]?.endsWith('.long.test.ts') === true;
