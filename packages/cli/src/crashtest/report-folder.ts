/** The files of `--report`. */
import { existsSync } from 'node:fs';
import { mkdir, readdir, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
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

const FINDING_FILES = [
  'finding.txt',
  'diff.txt',
  'operator.log',
  'workload.log',
  'recording.html',
  'replay.json',
];

/** Removes the findings of an earlier report, and nothing else. */
export async function clearReport(folder: string): Promise<void> {
  for (const name of await readdir(folder)) {
    if (!/^finding-\d+$/.test(name) || !existsSync(join(folder, name, 'replay.json'))) continue;
    for (const file of FINDING_FILES) await rm(join(folder, name, file), { force: true });
    await rmdir(join(folder, name)).catch(() => undefined);
  }
}

/** Returns the finding's folder. */
export async function writeFinding(
  folder: string,
  finding: Finding,
  number: number,
  replay: Omit<Replay, 'fault'>,
): Promise<string> {
  const own = join(folder, `finding-${number}`);
  await mkdir(own, { recursive: true });
  const files = {
    'replay.json': replayText({ ...replay, fault: finding.fault }, summaryOf(finding)),
    'finding.txt': `${findingText(finding)}\n`,
    'diff.txt': diffText(finding),
    'operator.log': finding.operatorLog,
    'workload.log': finding.workloadLog,
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(own, name), text);
  return own;
}

export async function writeSummary(folder: string, report: Report): Promise<void> {
  await writeFile(join(folder, 'report.txt'), reportText(report));
  await writeFile(join(folder, 'report.json'), reportJson(report));
  await writeFile(join(folder, 'junit.xml'), junitXml(report));
}
