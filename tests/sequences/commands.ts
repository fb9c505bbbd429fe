/** Runs the steps that are commands of kubelab, through its command line. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { must } from '@kubelab/component-base';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { Failure } from './failure.ts';
import { type Model, nodeOf } from './model.ts';
import type { Command, Entry, Interruption, Up } from './sequence.ts';
import type { Result, Session } from './session.ts';
import { entriesOf, SETTINGS, type SettingName } from './settings.ts';

export const GUEST = 'guest';
const PROFILE = 'course';
const BACKUP = 'backup.tar.gz';
/** A node's published ports lead to its kubelet, whose certificate shows which node has answered. */
const KUBELET_PORT = 10_250;

/** How a repeated command may say that the interrupted one had already done the work. */
const ALREADY_DONE: Partial<Record<Command['do'], RegExp>> = {
  remove: /no member|no node|unknown member/i,
  'minikube node delete': /does not exist/,
  backup: /already exists/,
  restore: /already exists.*kubelab start/s,
};

/** Returns the output of the command, or undefined if it was interrupted. */
export async function runCommand(
  session: Session,
  lab: Model,
  command: Command,
  interruption?: Interruption,
): Promise<string | undefined> {
  const words = await prepare(session, lab, command);
  const first = await type(session, words, interruption);
  // A command that handles Ctrl-C exits with 130.
  if (interruption === undefined || (first.code ?? 130) !== 130) return requireSuccess(words, first);
  if (!interruption.isRepeated) return undefined;

  const second = await type(session, words);
  if (second.code === 0 || !ALREADY_DONE[command.do]?.test(second.output)) requireSuccess(words, second);
  else if (command.do === 'restore') await succeed(session, ['start']);
  return undefined;
}

export async function type(
  session: Session,
  words: readonly string[],
  interruption?: Interruption,
): Promise<Result> {
  const isNamed = words[0] === 'minikube' || words.some((word) => word.startsWith('--name='));
  const name = isNamed ? [] : [`--name=${session.lab.name}`];
  const result = await session.kubelab([...words.slice(0, 1), ...name, ...words.slice(1)], interruption);

  const note =
    interruption && result.code !== 0 ? `   # ${interruption.signal} at effect ${interruption.at}` : '';
  session.transcript.push(`kubelab ${words.join(' ')}${note}`);
  return result;
}

export async function succeed(session: Session, words: readonly string[]): Promise<string> {
  return requireSuccess(words, await type(session, words));
}

function requireSuccess(words: readonly string[], { code, output }: Result): string {
  if (code === 0) return output;
  throw new Failure(`${words[0]} fails`, `exit code ${code}:\n${output.slice(-1500)}`);
}

/** Writes the files that the command needs, and returns its arguments. */
async function prepare(session: Session, lab: Model, command: Command): Promise<string[]> {
  switch (command.do) {
    case 'up':
      return ['up', ...(await upFlags(session, lab, command))];
    case 'stop':
    case 'start':
    case 'kill':
    case 'pause':
    case 'resume':
    case 'cut':
    case 'reconnect':
      return [command.do, ...(command.member === undefined ? [] : [command.member])];
    case 'remove': {
      const hasPod = Object.values(lab?.contents.pods ?? {}).some(({ node }) => node === command.node);
      const hasData = hasPod || nodeOf(lab, command.node)?.volume !== undefined;
      return [
        'remove',
        command.node,
        ...(command.isForced ? ['--force'] : []),
        ...(hasData ? ['--delete-data'] : []),
      ];
    }
    case 'save':
      return ['save', command.name, '--yes'];
    case 'reset':
      return [command.do, command.name];
    case 'backup':
      await rm(join(session.userHome, BACKUP), { force: true });
      return ['backup', BACKUP];
    case 'restore':
      return ['restore', BACKUP];
    case 'load':
      await writeTestImage(
        join(session.userHome, 'web.tar'),
        must(findBusybox(), 'a static BusyBox is installed'),
      );
      return ['load', 'web.tar'];
    case 'join': {
      const printed = must(/ (join .*)/.exec(await succeed(session, ['token', 'create']))?.[1]);
      return [...printed.split(' '), `--node-name=${GUEST}`, `--name=${session.guestName}`];
    }
    case 'leave':
      await succeed(session, ['remove', GUEST]);
      return ['down', `--name=${session.guestName}`];
    case 'down':
      if (lab.guest !== undefined) await succeed(session, ['down', `--name=${session.guestName}`]);
      session.disconnect();
      return ['down'];
    case 'minikube addons': {
      const [name, value] = must(entriesOf(command.settings)[0]);
      return [
        'minikube',
        'addons',
        value === 'true' ? 'enable' : 'disable',
        must(SETTINGS[name].addon),
        '-p',
        PROFILE,
      ];
    }
    default:
      return [...command.do.split(' '), ...('node' in command ? [command.node] : []), '-p', PROFILE];
  }
}

async function upFlags(session: Session, { phase, setup }: Model, up: Up): Promise<string[]> {
  const real = async (name: SettingName, value: string) =>
    name === 'insecurePort' ? String(await session.portOf(value)) : value;
  const isNew = phase === 'absent';
  const nodes = up.nodes ?? (isNew && up.file?.nodes === undefined ? 1 : undefined);
  const apiservers = up.apiservers ?? (isNew ? 1 : undefined);

  const flags = [
    isNew && [`--driver=${setup.driver}`, `--timings=${setup.timings ?? 'kubernetes'}`, '--etcd=1'],
    isNew && setup.isLight && '--light',
    nodes !== undefined && `--nodes=${nodes}`,
    apiservers !== undefined && `--apiservers=${apiservers}`,
    up.mergesKubeconfig && '--merge-kubeconfig',
  ].flatMap((flag) => flag || []);
  for (const [name, value] of entriesOf(up.flags)) flags.push(SETTINGS[name].flag(await real(name, value)));

  const file: Record<string, unknown> = {};
  if (isNew && setup.isMinikube)
    Object.assign(file, { context: PROFILE, storageProvisioner: 'k8s.io/minikube-hostpath' });
  if (up.file?.nodes) file.nodes = await Promise.all(up.file.nodes.map((entry) => realEntry(session, entry)));
  for (const [name, value] of entriesOf(up.file?.settings))
    for (const [key, part] of Object.entries(must(SETTINGS[name].file)(await real(name, value))))
      file[key] = key === 'addons' ? { ...(file.addons as object), ...part } : part;
  if (Object.keys(file).length === 0) return flags;

  await writeFile(join(session.userHome, 'lab.yaml'), JSON.stringify(file));
  session.transcript.push(`echo '${JSON.stringify(file)}' >lab.yaml`);
  return [...flags, '--config=lab.yaml'];
}

/** Gives each mount a folder with a file that holds its name, and each port a number. */
async function realEntry(session: Session, { mounts, ports, ...entry }: Entry): Promise<object> {
  const mount = async (name: string) => {
    await mkdir(join(session.userHome, name), { recursive: true });
    await writeFile(join(session.userHome, name, 'name'), name);
    return { hostPath: `./${name}`, containerPath: `/mnt/from-host-${name}` };
  };
  const port = async (name: string) => ({
    hostPort: await session.portOf(name),
    containerPort: KUBELET_PORT,
  });
  return {
    ...entry,
    ...(mounts && { mounts: await Promise.all(mounts.map(mount)) }),
    ...(ports && { ports: await Promise.all(ports.map(port)) }),
  };
}
