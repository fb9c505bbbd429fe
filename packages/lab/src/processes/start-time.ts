import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { expecting } from '@kubelab/component-base/errors';
import { isRunning } from '@kubelab/component-base/processes';

/**
 * Returns a process's start time, which distinguishes it from a later process with the same pid. Returns
 * undefined if the process has exited or is a zombie.
 */
export type StartTimeOf = (pid: number) => Promise<string | undefined>;

/** Reads field 22 of `/proc/<pid>/stat`. */
const startTimeByProc: StartTimeOf = async (pid) => {
  const stat = await readFile(`/proc/${pid}/stat`, 'utf8').catch(
    expecting('ENOENT', 'ESRCH', 'EACCES', 'EPERM'),
  );
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields?.[0] === 'Z' ? undefined : fields?.[19];
};

/**
 * Reads the start time with `ps`, for macOS, which has no `/proc`. The locale and time zone are fixed,
 * because the caller's settings may change.
 */
export const startTimeByPs: StartTimeOf = (pid) =>
  new Promise((resolve, reject) => {
    const env = { PATH: `${process.env.PATH}:/bin:/usr/bin`, LC_ALL: 'C', TZ: 'UTC0' };
    execFile(
      'ps',
      ['-o', 'stat=', '-o', 'lstart=', '-p', String(pid)],
      { env },
      (error, output, messages) => {
        const isUnlisted = error?.code === 1 && messages === '';
        if (error !== null && !isUnlisted && isRunning(pid)) return reject(error);
        const [state = '', ...time] = output.trim().split(/\s+/);
        resolve(error !== null || state.startsWith('Z') || time.length === 0 ? undefined : time.join(' '));
      },
    );
  });

export const startTimeOf: StartTimeOf = (pid) =>
  existsSync('/proc/self/stat') ? startTimeByProc(pid) : startTimeByPs(pid);

export { isRunning };
