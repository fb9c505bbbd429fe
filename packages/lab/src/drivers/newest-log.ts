/**
 * The shell command that prints the newest of the files that a pattern names: logs in CRI's format, without the time, stream and tag that
 * precede each line. Pure.
 */
export function newestLog(files: string, follow: boolean): string {
  const newest = `$(ls -t ${files} | head -n 1)`;
  return `tail -n ${follow ? '100 -F' : '+1'} ${newest} | sed -u 's/^[^ ]* std[a-z]* [FP] //'`;
}
