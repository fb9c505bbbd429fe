/**
 * Searches a lab's logs for internal errors, and for warnings that a component keeps repeating. Components in
 * containers or systemd units do not inherit the test's environment, so they cannot report errors themselves.
 */
import { execFile } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { INTERNAL_ERROR } from '@kubelab/component-base';
import { ifMissing } from '@kubelab/component-base/errors';
import { INTERNAL_ERRORS_FILE } from '@kubelab/component-base/testing';
import { type Disturbance, findRepeatedWarnings } from './repeated-warnings.ts';

/** The kubelet's warnings about pods that cannot start or keep crashing. For `expectWarnings`. */
export const FAILING_PODS = /"component":"kubelet".*"(pod|image)":/;
/** The controllers' warnings about objects that are broken, such as a workload whose pods are rejected. */
export const BROKEN_OBJECTS = /"msg":"reconcile failed/;

/** A slow write is a sign of a busy machine, which no test controls. */
const expected = [/"apply request took too long"/];
/** The commands that restarted components without an entry in the fault log, by the lab's folder. */
const restarts = new Map<string, Disturbance[]>();

/**
 * Declares that this test file provokes the warnings whose log lines match. Each line starts with its
 * member's name.
 */
export function expectWarnings(...patterns: RegExp[]): void {
  expected.push(...patterns);
}

/**
 * Records that the lab's components may restart now, so that the warnings of several starts do not add up.
 */
export function noteRestart(folder: string): void {
  restarts.set(folder, [...(restarts.get(folder) ?? []), { atMs: Date.now(), operation: 'up', members: [] }]);
}

/**
 * Describes the unexpected warnings that the components of the lab in this folder keep repeating. The lab may
 * be running. Rejects if a log cannot be read.
 */
export async function repeatedWarnings(folder: string): Promise<string[]> {
  const { files, isolated, failures } = await readLogs(folder);
  if (failures.length > 0) throw new AggregateError(failures, `cannot read the logs of ${folder}`);
  return unexpectedIn(files + isolated, folder);
}

/** Makes this test process fail if the log has an internal error. */
export function noteLoggedErrors(log: string): void {
  note(log.split('\n').filter((line) => line.includes(`"msg":"${INTERNAL_ERROR}"`)));
}

/** Makes this test process fail if a warning keeps repeating in the log of the lab in this folder. */
export async function noteRepeatedWarnings(log: string, folder: string): Promise<void> {
  note(await unexpectedIn(log, folder));
}

/**
 * Searches the logs of the lab in this folder. Call it before the lab is removed. Logs that cannot be read
 * are skipped.
 */
export async function searchLabLogs(folder: string): Promise<void> {
  const { files, isolated } = await readLogs(folder);
  noteLoggedErrors(isolated);
  await noteRepeatedWarnings(files + isolated, folder);
}

function note(lines: readonly string[]): void {
  if (lines.length > 0) appendFileSync(INTERNAL_ERRORS_FILE, `${lines.join('\n')}\n`);
}

async function unexpectedIn(log: string, folder: string): Promise<string[]> {
  if (log === '') return [];
  const { loggedFaults } = await import('@kubelab/lab');
  const disturbances = [...(await loggedFaults(join(folder, 'images'))), ...(restarts.get(folder) ?? [])];
  const isExpected = (line: string) => expected.some((pattern) => pattern.test(line));
  return findRepeatedWarnings(log, disturbances).filter((line) => !isExpected(line));
}

/** Reads the log files in the lab's folder, and the logs of the members that run in containers. */
async function readLogs(folder: string) {
  const { LabFolder, openFolder } = await import('@kubelab/lab');
  const { addonLogCommand, describeLab } = await import('@kubelab/lab/plan');
  const failures: unknown[] = [];
  const failed = (error: unknown) => void failures.push(error);
  const named = async (name: string, log: Promise<string>) =>
    `${(await log.catch(failed)) ?? ''}\n`.replaceAll(/^(?=.)/gm, `${name} | `);

  const own = new LabFolder(basename(folder), dirname(folder));
  const state = await own.read().catch(() => undefined);
  if (state === undefined) return { files: '', isolated: '', failures: [new Error('there is no lab')] };

  let files = '';
  for (const file of (await readdir(join(folder, 'logs')).catch(ifMissing).catch(failed)) ?? [])
    files += await named(file.replace(/\.log(\.1)?$/, ''), readFile(join(folder, 'logs', file), 'utf8'));

  const { needsEngine, members } = describeLab(state.plan);
  const inContainers = members.filter(({ runsAs }) => needsEngine || runsAs === 'static-pod');
  const addons = addonLogCommand(state.plan);
  if (inContainers.length === 0 && addons === undefined) return { files, isolated: '', failures };

  // Opening a lab selects its engine, which must not affect the test's other labs.
  const { DOCKER_HOST } = process.env;
  const lab = await openFolder(own);
  const logs = await Promise.all(
    inContainers.map((member) =>
      named(member.name, lab.driver.logCommand(lab, member, false).then(outputOf)),
    ),
  );
  if (addons !== undefined) {
    const states = await lab.driver.status(lab).catch(failed);
    for (const node of members.filter(
      ({ name, kind }) => kind === 'node' && states?.get(name)?.state === 'running',
    )) {
      const log = lab.driver.shellCommand(lab, node, addons).then(outputOf);
      // Remove the container runtime's prefix.
      logs.push(
        await named(
          node.name,
          log.then((text) => text.replaceAll(/^\S+ std\w+ [FP] /gm, '')),
        ),
      );
    }
  }
  if (DOCKER_HOST === undefined) delete process.env.DOCKER_HOST;
  else process.env.DOCKER_HOST = DOCKER_HOST;
  return { files, isolated: logs.join(''), failures };
}

async function outputOf([command = '', ...args]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(command, args, { timeout: 20_000, maxBuffer: 1 << 28 })).stdout;
}
