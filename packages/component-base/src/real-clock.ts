import { type Clock, sleepOn, type Timer } from './clock.ts';

/** The maximum delay of a Node timer, about 24 days. A timer with a longer delay fires immediately. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** The machine's clock. */
export const realClock: Clock = {
  now: () => Date.now(),
  monotonic: () => performance.now(),
  setTimer(delayMs, fn): Timer {
    let handle: NodeJS.Timeout;
    const wait = (restMs: number): void => {
      handle =
        restMs <= TIMER_MS_MAX
          ? setTimeout(fn, restMs)
          : setTimeout(() => wait(restMs - TIMER_MS_MAX), TIMER_MS_MAX);
    };
    wait(delayMs);
    return { cancel: () => clearTimeout(handle) };
  },
  sleep: (delayMs, signal) => sleepOn(realClock, delayMs, signal),
};
