import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PUBLIC_BASE } from '../packages/lab/src/drivers/docker/image.ts';
import { run, tryRun } from '../packages/lab/src/run.ts';
import { copyMachineFiles, LOCK_FILE } from './copied-base.ts';
import { writeDebianBase } from './debian-base.ts';

/** A pull that has not begun to answer by then will not. One that has begun may take as long as the line needs. */
const PULL_ANSWER_MS = 120_000;
const PATH = 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The ways to a base image. Each throws an error with its reason. */
export interface BaseSources {
  readonly platform: string;
  has(image: string): Promise<boolean>;
  pull(image: string): Promise<void>;
  /** Makes the same from Debian's archive as the public image has. */
  bootstrap(image: string): Promise<void>;
  copy(image: string): Promise<void>;
}

/** The name of the best base image that this machine can get. The engine has it afterwards. */
export async function baseImage(tell: (line: string) => void, sources = MACHINE): Promise<string> {
  const debian = `kubelab-base:debian13-${process.versions.node}`;
  for (const image of [PUBLIC_BASE, debian]) if (await sources.has(image)) return image;
  tell(`pulling ${PUBLIC_BASE}`);
  const notPulled = await failureOf(sources.pull(PUBLIC_BASE));
  if (notPulled === undefined) return PUBLIC_BASE;
  const reasons = [`${PUBLIC_BASE} was not pulled: ${notPulled}`];
  // The other ways put this machine's Node into the image.
  if (sources.platform === 'linux') {
    tell(`${reasons[0]}; making the same from Debian's archive`);
    const notMade = await failureOf(sources.bootstrap(debian));
    if (notMade === undefined) return debian;
    reasons.push(`No base was made from Debian's archive: ${notMade}`);
    const copied = `kubelab-base:${copiedFilesHash()}`;
    tell(`${reasons[1]}; using this machine's own programs`);
    const notCopied = (await sources.has(copied)) ? undefined : await failureOf(sources.copy(copied));
    if (notCopied === undefined) return copied;
    reasons.push(`No base was made from this machine's programs: ${notCopied}`);
  }
  const ways = `Make "docker pull ${PUBLIC_BASE}" work ("docker login" raises the limit of pulls), or set NODE_BASE to a mirror's name of that image.`;
  throw new Error([...reasons, ways].join('\n'));
}

function failureOf(attempt: Promise<void>): Promise<string | undefined> {
  return attempt.then(
    () => undefined,
    (error: Error) => error.message.trim().split('\n').at(-1),
  );
}

const MACHINE: BaseSources = {
  platform: process.platform,
  has: async (image) => (await tryRun(['docker', 'image', 'inspect', image])) !== undefined,
  pull,
  bootstrap: (image) => importBase(image, writeDebianBase),
  copy: (image) =>
    importBase(image, async (archive, folder) => {
      await copyMachineFiles(join(folder, 'root'));
      await run(['tar', '-C', join(folder, 'root'), '--owner=0', '--group=0', '-cf', archive, '.']);
    }),
};

function pull(image: string): Promise<void> {
  return new Promise((done, reject) => {
    const child = spawn('docker', ['pull', image], { stdio: ['ignore', 'pipe', 'pipe'] });
    let said = '';
    const timer = setTimeout(() => {
      said = `the registry has not answered for ${PULL_ANSWER_MS / 1000} s`;
      child.kill('SIGKILL');
    }, PULL_ANSWER_MS);
    child.stdout.on('data', () => clearTimeout(timer));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (said += text));
    child.once('error', (error) => (said = error.message));
    child.once('close', (code) => {
      clearTimeout(timer);
      if (code === 0) done();
      else reject(new Error(said.replace('Error response from daemon: ', '')));
    });
  });
}

/** `write` makes the archive of a root file system, and may use the folder for that. */
async function importBase(
  image: string,
  write: (archive: string, folder: string) => Promise<void>,
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-base-'));
  try {
    const archive = join(folder, 'root.tar');
    await write(archive, folder);
    await run(['docker', 'import', '--change', PATH, archive, image]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** A new lock file, or another Node, makes another base. */
function copiedFilesHash(): string {
  const hash = createHash('sha256');
  const files = [LOCK_FILE, join(LOCK_FILE, '../package.json'), join(LOCK_FILE, '../images/copied-base.ts')];
  for (const file of files) if (existsSync(file)) hash.update(readFileSync(file));
  return hash.update(process.version).digest('hex').slice(0, 12);
}
