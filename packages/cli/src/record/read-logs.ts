/** Reads the component and pod logs for a recording. Secrets are redacted later. */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { isMemberPod, type Pod } from '@kubelab/api';
import { errorMessage, harmless } from '@kubelab/component-base';
import { Semaphore } from '@kubelab/component-base/semaphore';
import { someOf } from '@kubelab/inspect/plain-text';
import { lastLines, type RecordedLog } from '@kubelab/inspect/recording';
import type { OpenLab } from '@kubelab/lab';
import { joinCriLines, type RemovedLog } from '../core/merge-lines.ts';

export interface LogOptions {
  readonly read: (path: string) => Promise<string>;
  readonly tell: (missing: string) => void;
}

/**
 * The size limit for one log. In addition, `ALL_CHARACTERS_MAX` is divided equally among the component logs.
 * The pod logs share a separate budget of the same size.
 */
const LOG_CHARACTERS_MAX = 1_000_000;
const ALL_CHARACTERS_MAX = 50_000_000;
const LINES_MAX = 10_000;
const AT_ONCE = 8;
const NAMES_MAX = 5;
const COMMAND_MS = 20_000;
/** Pod logs that have not been read within this time are left out. */
const PODS_MS = 120_000;

export async function memberLogs(lab: OpenLab, { tell }: LogOptions): Promise<RecordedLog[]> {
  const commands = await Promise.all(
    lab.plan.members.map(async (member) => ({
      name: member.name,
      words: await lab.driver.logCommand(lab, member, false),
    })),
  );
  const supervisor = lab.folder.log('supervisor');
  if (existsSync(supervisor)) commands.push({ name: 'supervisor', words: ['cat', supervisor] });
  const lengthMax = shareOf(commands.length);
  const logs = await eachOf(commands, async ({ name, words }) => {
    const { text, isOk } = await outputOf(words, lengthMax);
    if (isOk) return [{ name, text }];
    tell(`The log of ${name} is missing: ${text.trim().slice(-200) || 'reading it timed out'}`);
    return [];
  });
  return cut(logs.flat(), lengthMax, tell);
}

/** Runs a command and keeps only the tail of its output, because a log can be of any size. */
function outputOf(
  [command = '', ...args]: readonly string[],
  lengthMax: number,
): Promise<{ text: string; isOk: boolean }> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(COMMAND_MS);
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], signal });
    let text = '';
    const take = (part: string) =>
      (text = (text.length > 3 * lengthMax ? text.slice(-2 * lengthMax) : text) + part);
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', take);
    child.once('error', (error) => resolve({ text: signal.aborted ? '' : error.message, isOk: false }));
    child.once('close', (code) => resolve({ text, isOk: code === 0 }));
  });
}

/**
 * Reads the logs of these pods, and of pods that their nodes have already removed. All runs of a container
 * are joined into one log.
 */
export async function podLogs(
  pods: readonly Pod[],
  nodes: readonly { readonly name: string; readonly isUp: boolean; readonly keepsLogs: boolean }[],
  { read, tell }: LogOptions,
): Promise<RecordedLog[]> {
  const byNode = Map.groupBy(
    pods.filter((pod) => !isMemberPod(pod)),
    ({ spec }) => spec.nodeName,
  );
  const lengthMax = shareOf(pods.length);
  const runs = new Map<string, string[]>();
  const keep = (name: string, text: string) =>
    runs.set(name, [...(runs.get(name) ?? []), lastLines(text, 2 * lengthMax)]);
  const untilMs = performance.now() + PODS_MS;
  const unread = new Map<string, string[]>();
  const miss = (why: string, name: string) => unread.set(why, [...(unread.get(why) ?? []), name]);

  await eachOf(nodes, async ({ name: node, isUp, keepsLogs }) => {
    let silence = isUp ? undefined : 'their nodes are down or cut off';
    /** After one timeout, a node is not queried again. */
    const ask = async (path: string) => {
      if (performance.now() > untilMs) silence ??= 'reading them takes too long';
      if (silence !== undefined) throw new Error(silence);
      return read(path).catch((error: unknown) => {
        if (errorMessage(error).includes('no answer')) silence = 'their nodes do not respond';
        throw new Error(silence ?? 'the log requests to their nodes failed', { cause: error });
      });
    };
    for (const { metadata, status = {} } of byNode.get(node) ?? []) {
      for (const { name, containerID, restartCount } of [
        ...(status.initContainerStatuses ?? []),
        ...(status.containerStatuses ?? []),
      ]) {
        if (!containerID) continue;
        const whole = `${metadata.namespace}/${metadata.name}/${name}`;
        const query = `container=${name}&timestamps=true&tailLines=${LINES_MAX}`;
        const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}/log?${query}`;
        if (restartCount > 0)
          keep(
            whole,
            (await ask(`${path}&previous=true`).catch(
              harmless("the node's copy of the log is read below"),
            )) ?? '',
          );
        await ask(path).then(
          (text) => keep(whole, text),
          (error: unknown) => miss(errorMessage(error), whole),
        );
      }
    }
    if (!keepsLogs) return;
    try {
      const folder = `/api/v1/nodes/${node}/proxy/logs/removed-pods`;
      for (const { pod, container, path } of JSON.parse(await ask(`${folder}.json`)) as RemovedLog[]) {
        const lines = (await ask(`${folder}/${encodeURI(path)}`)).split('\n').filter(Boolean);
        let log = '';
        for await (const { time, text } of joinCriLines(lines)) log += `${time} ${text}\n`;
        keep(`${pod.namespace}/${pod.name}/${container}`, log);
      }
    } catch (error) {
      miss(errorMessage(error), `the removed pods of ${node}`);
    }
  });
  for (const [why, names] of unread)
    tell(`The logs of ${someOf(names, NAMES_MAX)} are missing, because ${why}.`);
  // Join the logs from all runs of each container. Each log starts with a timestamp, so sorting puts them in
  // order. Remove duplicates, because the log of the last run is read twice while a container is waiting to
  // restart.
  const logs = [...runs].map(([name, texts]) => ({ name, text: [...new Set(texts)].sort().join('') }));
  const long = [...runs].flatMap(([name, texts]) =>
    texts.some((text) => text.split('\n').length > LINES_MAX) ? [name] : [],
  );
  if (long.length > 0)
    tell(`The logs of ${someOf(long, NAMES_MAX)} were truncated to their last ${LINES_MAX} lines.`);
  return cut(
    logs.sort((a, b) => a.name.localeCompare(b.name)),
    lengthMax,
    tell,
  );
}

function shareOf(count: number): number {
  return Math.min(LOG_CHARACTERS_MAX, Math.floor(ALL_CHARACTERS_MAX / count));
}

function cut(logs: readonly RecordedLog[], lengthMax: number, tell: LogOptions['tell']): RecordedLog[] {
  const long = logs.filter(({ text }) => text.length > lengthMax).map(({ name }) => name);
  if (long.length > 0)
    tell(`The logs of ${someOf(long, NAMES_MAX)} were truncated to their last ${lengthMax / 1000} kB.`);
  return logs.map(({ name, text }) => ({ name, text: lastLines(text, lengthMax) }));
}

function eachOf<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const semaphore = new Semaphore(AT_ONCE);
  return Promise.all(items.map((item) => semaphore.run(() => work(item))));
}
