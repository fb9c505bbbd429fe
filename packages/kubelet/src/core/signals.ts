/** Converts between the names and the numbers of Linux signals. */

const series = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at + 1}`);

/** Signals 1 to 31, in order. */
const STANDARD = (
  'SIGHUP SIGINT SIGQUIT SIGILL SIGTRAP SIGABRT SIGBUS SIGFPE SIGKILL SIGUSR1 SIGSEGV SIGUSR2 SIGPIPE' +
  ' SIGALRM SIGTERM SIGSTKFLT SIGCHLD SIGCONT SIGSTOP SIGTSTP SIGTTIN SIGTTOU SIGURG SIGXCPU SIGXFSZ ' +
  'SIGVTALRM SIGPROF SIGWINCH SIGIO SIGPWR SIGSYS'
).split(' ');
/** The C library keeps 32 and 33 for itself. */
const FIRST_REAL_TIME = 34;
const REAL_TIME = ['SIGRTMIN', ...series('SIGRTMIN+', 15), ...series('SIGRTMAX-', 14).reverse(), 'SIGRTMAX'];
const ALIASES = { SIGIOT: 6, SIGCLD: 17, SIGPOLL: 29 };

const NUMBERS: ReadonlyMap<string, number> = new Map([
  ...STANDARD.map((name, at) => [name, at + 1] as const),
  ...REAL_TIME.map((name, at) => [name, at + FIRST_REAL_TIME] as const),
  ...Object.entries(ALIASES),
]);

/** The values of CRI's enum `Signal`, in order. The first one selects the image's signal. */
export const CRI_SIGNALS = [undefined, ...[...STANDARD, ...Object.keys(ALIASES)].toSorted(), ...REAL_TIME];

/** Returns the API's name for a signal that is written as `SIGQUIT`, `quit` or `3`, as images may do. */
export function signalName(text: string): string | undefined {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  return NUMBERS.has(name) ? name : NUMBERS.keys().find((each) => String(NUMBERS.get(each)) === text);
}

export function signalNumber(text: string): number | undefined {
  return NUMBERS.get(signalName(text) ?? '');
}
