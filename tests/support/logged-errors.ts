/** Components in containers or systemd units do not inherit the test's environment, so their internal errors are read from their logs. */
import { execFile } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { INTERNAL_ERROR } from '@kubelab/component-base';
import { INTERNAL_ERRORS_FILE } from '@kubelab/component-base/testing';

/** Makes this test process fail if the log has an internal error. */
export function noteLoggedErrors(log: string): void {
  const lines = log.split('\n').filter((line) => line.includes(`"msg":"${INTERNAL_ERROR}"`));
  if (lines.length > 0) appendFileSync(INTERNAL_ERRORS_FILE, `${lines.join('\n')}\n`);
}

/** Searches the logs of the lab in this folder. Call it before the lab is removed. Logs that cannot be read are skipped. */
export async function searchLabLogs(folder: string): Promise<void> {
  const { LabFolder, openFolder } = await import('@kubelab/lab');
  const { describeLab } = await import('@kubelab/lab/plan');
  const own = new LabFolder(basename(folder), dirname(folder));
  const state = await own.read().catch(() => undefined);
  if (state === undefined) return;
  const { needsEngine, hasSystemd, members } = describeLab(state.plan);
  const isolated = members.filter(({ runsAs }) => needsEngine || hasSystemd || runsAs === 'static-pod');
  if (isolated.length === 0) return;
  // Opening a lab selects its engine, which must not affect the test's other labs.
  const { DOCKER_HOST } = process.env;
  const lab = await openFolder(own);
  await Promise.allSettled(
    isolated.map(async (member) =>
      noteLoggedErrors(await outputOf(await lab.driver.logCommand(lab, member, false))),
    ),
  );
  if (DOCKER_HOST === undefined) delete process.env.DOCKER_HOST;
  else process.env.DOCKER_HOST = DOCKER_HOST;
}

function outputOf([command = '', ...args]: readonly string[]): Promise<string> {
  return new Promise((resolve) => {
    execFile(command, args, { timeout: 20_000, maxBuffer: 1 << 28 }, (_error, stdout) => resolve(stdout));
  });
}
