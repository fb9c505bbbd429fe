import { setFlagsFromString } from 'node:v8';

/** Number of calls after which V8 compiles a function. V8's defaults are several times as high. */
const FLAGS = [
  '--invocation-count-for-maglev=100',
  '--invocation-count-for-turbofan=500',
  '--minimum-invocations-after-ic-update=100',
];

/**
 * Makes V8 optimize functions after fewer calls than by default, which is tuned for web pages.
 *
 * The benefit: a member is quicker in the first seconds after its start. This is meant for a cluster of one member. Where there are
 * several, a new leader would pause for the compilers while all clients wait for it.
 *
 * To turn this off, leave out the call in `../member.ts`.
 */
export function compileEarly(): void {
  for (const flag of FLAGS) setFlagsFromString(flag);
}
