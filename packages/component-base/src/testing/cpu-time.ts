/**
 * Returns a function that tells how many milliseconds of CPU time this thread has used since this call.
 * Unlike elapsed time, that hardly depends on what else the machine is doing.
 */
export function startCpuTimer(): () => number {
  const start = process.threadCpuUsage();
  return () => {
    const { user, system } = process.threadCpuUsage(start);
    return (user + system) / 1000;
  };
}
