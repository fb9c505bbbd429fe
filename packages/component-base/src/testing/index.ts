export { eventually } from './eventually.ts';
export { FakeClock, settle } from './fake-clock.ts';
export { freePort, ownNumber, waitForTurn } from './ports.ts';
export { isThorough } from './thorough.ts';
