/** Runs the steps that are commands of kubelab, through its command line. */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { must } from '@kubelab/component-base';
import { succeed, type } from '../commands.ts';
import type { Result, Session } from '../session.ts';
import { HOST_FOLDER } from './checks.ts';
import { run } from './disk.ts';
import type { Model } from './model.ts';
import { writeImage } from './pods.ts';
import { statusOf } from './power-cut.ts';
import { type Command, HOST_VOLUME, pathOf } from './sequence.ts';

const POLL_MS = 20;
const backupFile = (name: string) => `${name}.backup`;

/** Writes the files that the commands read. The disk gets a copy of them, which no power cut can damage. */
export async function writeUserFiles({ userHome }: Session): Promise<void> {
  await mkdir(join(userHome, HOST_FOLDER));
  await writeImage(join(userHome, 'image.tar'));

  const node = { mounts: [{ hostPath: `./${HOST_FOLDER}`, containerPath: pathOf(HOST_VOLUME) }] };
  await writeFile(join(userHome, 'nodes-1.yaml'), JSON.stringify({ nodes: [node] }));
  await writeFile(join(userHome, 'nodes-2.yaml'), JSON.stringify({ nodes: [node, node] }));
}

export async function runCommand(session: Session, model: Model, command: Command): Promise<Result> {
  if (command.do === 'down') session.disconnect();
  if (command.do === 'restart') await succeed(session, ['stop']);
  if (command.do === 'restart' && command.removesContainers) {
    const ids = await run(
      'docker',
      'ps',
      '--all',
      '--quiet',
      `--filter=label=kubelab.lab=${session.lab.name}`,
    );
    await run('docker', 'rm', ...ids.trim().split('\n'));
    session.transcript.push("# docker system prune removes the lab's containers");
  }
  return type(session, wordsOf(model, command));
}

/**
 * Cuts the power at the command's nth effect, and then does what a user would do. Returns the result that
 * counts, or undefined if the user cannot tell whether the command has succeeded.
 */
export async function runUntilCut(
  session: Session,
  model: Model,
  command: Command,
  { at, cutPower }: { readonly at: number; readonly cutPower: () => Promise<void> },
): Promise<Result | undefined> {
  const words = wordsOf(model, command);
  const running = type(session, words, { signal: 'SIGSTOP', at });
  let first: Result | undefined;
  while (first === undefined && statusOf(must(session.commandPid))[0] !== 'T')
    first = await Promise.race([running, delay(POLL_MS, undefined)]);

  await cutPower();
  await running;

  const startsLab = /^(up|restore|down)$/.test(command.do);
  if (command.do !== 'down' && (first !== undefined || !startsLab)) await succeed(session, ['start']);
  if (first !== undefined || command.do === 'save') return first;
  if (command.do === 'backup')
    return { code: existsSync(join(session.userHome, backupFile(command.name))) ? 0 : 1, output: '' };

  const second = await type(session, words);
  if (command.do === 'restore' && /already exists.*kubelab start/s.test(second.output))
    return type(session, ['start']);
  return command.do === 'remove' && /no member|no node|unknown member/i.test(second.output)
    ? { ...second, code: 0 }
    : second;
}

function wordsOf({ setup, lab }: Model, command: Command): string[] {
  switch (command.do) {
    case 'up': {
      const flags = [`--driver=${setup.driver}`, '--timings=kubernetes', '--etcd=1', '--apiservers=1'];
      if (setup.isLight) flags.push('--light');
      return ['up', `--config=nodes-${command.nodes}.yaml`, ...(lab === undefined ? flags : [])];
    }
    case 'load':
      return ['load', 'image.tar'];
    case 'update':
      return ['up'];
    case 'restart':
      return ['start'];
    case 'save':
      return ['save', command.name, '--yes'];
    case 'reset':
      return ['reset', command.name];
    case 'backup':
    case 'restore':
      return [command.do, backupFile(command.name)];
    case 'remove':
      return ['remove', 'node-2', ...(command.deletesData ? ['--delete-data'] : [])];
    case 'down':
      return ['down'];
  }
}
