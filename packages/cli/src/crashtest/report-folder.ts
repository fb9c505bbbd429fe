/** Writes the files in the `--report` folder. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import {
  acceptText,
  diffText,
  type Finding,
  findingText,
  junitXml,
  type Replay,
  type Report,
  replayText,
  reportJson,
  reportText,
  summaryOf,
} from '@kubelab/crashtest';
import { writeUserFile } from '../write-user-file.ts';

const SUMMARY_FILES = ['report.txt', 'report.json', 'junit.xml'];

/** Creates the first of `prefix-1`, `prefix-2` and so on that does not exist yet. */
async function newFolder(parent: string, prefix: string): Promise<string> {
  for (let number = 1; ; number++) {
    const folder = join(parent, `${prefix}-${number}`);
    if ((await mkdir(folder, { recursive: true, mode: 0o700 })) !== undefined) return folder;
  }
}

/**
 * If `folder` contains an earlier report with findings, moves that report into a subfolder and returns the
 * subfolder. With `isReplay`, only the summary files are moved, because the user is still working through the
 * findings.
 */
export async function keepEarlierReport(folder: string, isReplay: boolean): Promise<string | undefined> {
  const names = await readdir(folder);
  const findings = names.filter(
    (name) => /^(finding|intermittent)-\d+$/.test(name) && existsSync(join(folder, name, 'replay.json')),
  );
  const moved = [...(isReplay ? [] : findings), ...SUMMARY_FILES.filter((name) => names.includes(name))];
  if (findings.length === 0 || moved.length === 0) return undefined;
  const earlier = await newFolder(folder, 'earlier');
  for (const name of moved) await rename(join(folder, name), join(earlier, name));
  return earlier;
}

/**
 * Writes the files of a finding. The first call for a finding creates its folder, and later calls update the
 * files.
 */
export async function writeFinding(
  folder: string,
  prefix: 'finding' | 'intermittent',
  finding: Finding,
  replay: Omit<Replay, 'fault'>,
): Promise<void> {
  const own = (finding.folder ??= await newFolder(folder, prefix));
  const { operatorLog, workloadLog, recording } = finding.evidence;
  const files = {
    'replay.json': replayText({ ...replay, fault: finding.fault }, summaryOf(finding), finding.symptoms[0]),
    'finding.txt': `${findingText(finding)}\n`,
    'diff.txt': diffText(finding),
    'accept.txt': acceptText(finding),
    'operator.log': operatorLog,
    'workload.log': workloadLog,
  };
  for (const [name, text] of Object.entries(files)) await writeUserFile(join(own, name), text);
  if (recording !== undefined) await writeUserFile(join(own, 'recording.html'), recording);
}

export async function writeSummary(folder: string, report: Report): Promise<void> {
  await writeUserFile(join(folder, 'report.txt'), reportText(report));
  await writeUserFile(join(folder, 'report.json'), reportJson(report));
  await writeUserFile(join(folder, 'junit.xml'), junitXml(report));
}
