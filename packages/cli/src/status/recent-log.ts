import { open } from 'node:fs/promises';
import { ifMissing } from '@kubelab/component-base/errors';
import type { OpenLab } from '@kubelab/lab';
import { addonLogCommand, type MemberDescription } from '@kubelab/lab/plan';
import { CommandError, run } from '@kubelab/lab/processes';

/** Usually enough to reach back to the requested time. If it is not, more of the log is read. */
const TAIL = { bytes: 32 * 1024, lines: 200 };
const ANSWER_MS = 10_000;

/**
 * Returns at least the lines that a running member has logged since `fromMs`. For a node, that includes its
 * add-on pods. Needs neither the API nor the member's cooperation. Rejects if the log cannot be read.
 */
export async function recentLog(
  lab: OpenLab,
  member: MemberDescription,
  container: string | undefined,
  fromMs: number,
): Promise<string> {
  if (member.runsAs === 'static-pod') return output(await lab.driver.logCommand(lab, member, false));

  const addons = member.kind === 'node' ? addonLogCommand(lab.plan) : undefined;
  const logs = await Promise.all([
    container === undefined ? fileLog(lab.folder.log(member.name), fromMs) : containerLog(container, fromMs),
    addons === undefined ? '' : lab.driver.shellCommand(lab, member, addons).then(output),
  ]);
  return logs.join('\n');
}

async function fileLog(path: string, fromMs: number): Promise<string> {
  const text = await fileTail(path, fromMs);
  if (reachesBack(text, fromMs)) return text;
  return `${(await fileTail(`${path}.1`, fromMs).catch(ifMissing)) ?? ''}\n${text}`;
}

async function fileTail(path: string, fromMs: number): Promise<string> {
  await using file = await open(path);
  const { size } = await file.stat();
  for (let bytes = TAIL.bytes; ; bytes *= 8) {
    const buffer = Buffer.alloc(Math.min(size, bytes));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, size - buffer.length);
    const text = buffer.toString('utf8', 0, bytesRead);
    if (bytes >= size || reachesBack(text, fromMs)) return text;
  }
}

/** `--since` alone would be simpler, but makes the engine parse the whole log. */
async function containerLog(container: string, fromMs: number): Promise<string> {
  const logs = (option: string) => output(['sh', '-c', `exec docker logs ${option} "$0" 2>&1`, container]);
  const text = await logs(`--tail ${TAIL.lines}`);
  const isEnough = text.split('\n').length <= TAIL.lines || reachesBack(text, fromMs);
  return isEnough ? text : logs(`--since ${new Date(fromMs).toISOString()}`);
}

function reachesBack(log: string, fromMs: number): boolean {
  return Date.parse(/"ts":"([^"]+)"/.exec(log)?.[1] ?? '') < fromMs;
}

function output(words: readonly string[]): Promise<string> {
  return run(words, undefined, ANSWER_MS).catch((error: unknown) => {
    const isTimeout = error instanceof CommandError && error.isTimeout;
    throw isTimeout
      ? new Error(`reading its log timed out after ${ANSWER_MS / 1000} s`, { cause: error })
      : error;
  });
}
