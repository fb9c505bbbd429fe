/** The words that start this very command again. */
export const THIS_COMMAND = [process.execPath, ...process.execArgv, process.argv[1] ?? ''];
