import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { PUBLIC_BASE } from '../packages/lab/src/drivers/docker/image.ts';
import { run, tryRun } from '../packages/lab/src/run.ts';
import { copyMachineFiles, LOCK_FILE } from './copied-base.ts';
import { writeDebianBase } from './debian-base.ts';
import { NATIVE_PLATFORM } from './docker-build.ts';

/**
 * How long to wait for the first output of an image pull. Once the download has started, there is no timeout.
 */
const PULL_ANSWER_MS = 120_000;
const PATH = 'ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** The ways to get a base image. Each throws an error if it fails. */
export interface BaseSources {
  readonly platform: string;
  has(image: string): Promise<boolean>;
  pull(image: string): Promise<void>;
  /** Builds the equivalent of the public Node.js image from Debian packages. */
  bootstrap(image: string): Promise<void>;
  copy(image: string): Promise<void>;
}

/** Pulls or builds the best base image available on this machine, and returns its name. */
export async function baseImage(tell: (line: string) => void, sources = MACHINE): Promise<string> {
  const debian = `kubelab-base:debian13-node${process.versions.node}`;
  for (const image of [PUBLIC_BASE, debian]) if (await sources.has(image)) return image;
  tell(`pulling ${PUBLIC_BASE}`);
  const notPulled = await failureOf(sources.pull(PUBLIC_BASE));
  if (notPulled === undefined) return PUBLIC_BASE;
  const reasons = [`${PUBLIC_BASE} was not pulled: ${notPulled}`];
  // The fallbacks copy this machine's Node.js binary into the image, so they need Linux.
  if (sources.platform === 'linux') {
    tell(`${reasons[0]}; building an equivalent from Debian's archive`);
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
  has: hasNative,
  pull,
  bootstrap: (image) => importBase(image, writeDebianBase),
  copy: importCopiedBase,
};

export function importCopiedBase(image: string): Promise<void> {
  return importBase(image, async (archive, folder) => {
    await copyMachineFiles(join(folder, 'root'));
    await run(['tar', '-C', join(folder, 'root'), '--owner=0', '--group=0', '-cf', archive, '.']);
  });
}

/** Reports whether the engine has the image, and not just a copy for another architecture. */
async function hasNative(image: string): Promise<boolean> {
  // After any failure, the image is pulled or built, which reports a problem with the engine.
  const found = await tryRun(['docker', 'image', 'inspect', '--format={{.Architecture}}', image]);
  if (found === undefined) return false;
  // podman's own client does not have this field.
  const native = await tryRun(['docker', 'version', '--format={{.Server.Arch}}']);
  return native === undefined || native === found;
}

function pull(image: string): Promise<void> {
  return new Promise((done, reject) => {
    const child = spawn('docker', ['pull', image], {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...NATIVE_PLATFORM },
    });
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

/**
 * Creates a base image with `docker import`. `write` creates the tar archive of the root file system, and may
 * use `folder` for temporary files.
 */
async function importBase(
  image: string,
  write: (archive: string, folder: string) => Promise<void>,
): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'kubelab-base-'));
  try {
    const archive = join(folder, 'root.tar');
    await write(archive, folder);
    await run(['env', '-u', 'DOCKER_DEFAULT_PLATFORM', 'docker', 'import', '--change', PATH, archive, image]);
  } finally {
    await removeTree(folder);
  }
}

/** Returns a hash of the lock file, package.json, copied-base.ts and the Node.js version. */
function copiedFilesHash(): string {
  const hash = createHash('sha256');
  const files = [LOCK_FILE, join(LOCK_FILE, '../package.json'), join(LOCK_FILE, '../images/copied-base.ts')];
  for (const file of files) if (existsSync(file)) hash.update(readFileSync(file));
  return hash.update(process.version).digest('hex').slice(0, 12);
}
