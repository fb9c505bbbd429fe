export { eventually } from './eventually.ts';
export { FakeClock, settle } from './fake-clock.ts';
export { freePort, ownNumber, waitForTurn } from './ports.ts';
export { isThorough, longTest, test } from './thorough.ts';
