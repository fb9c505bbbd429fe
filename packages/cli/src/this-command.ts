/** The command line that starts kubelab the way this process was started. */
export const THIS_COMMAND = [process.execPath, ...process.execArgv, process.argv[1] ?? ''];
