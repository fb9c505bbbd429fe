import { existsSync } from 'node:fs';
import { chmod, copyFile, mkdir, readdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run, tryRun } from '../packages/lab/src/run.ts';

/**
 * Builds a base image on a machine that can reach Debian's archive and the npm registry, but no image
 * registry. Like the public Node.js image, it is a minimal Debian 13 with Node.js and npm, so the rest of the
 * build is the same.
 */
const SUITE = 'trixie';
const NPM = 'npm@11';
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
const NPM_MS = 120_000;

/**
 * The settings for building a base image for another CPU architecture. The build machine must be able to run
 * programs for that architecture.
 */
export interface ForeignBase {
  /** The Debian architecture name, such as `arm64`. */
  readonly architecture: string;
  readonly node: string;
}

export async function writeDebianBase(archive: string, folder: string, foreign?: ForeignBase): Promise<void> {
  const own = join(folder, 'own');
  await addNode(join(own, 'usr/local'), folder, foreign?.node ?? process.execPath);
  // Install a `policy-rc.d` script, so that packages do not start their services during the image build.
  await mkdir(join(own, 'usr/sbin'));
  await writeFile(join(own, 'usr/sbin/policy-rc.d'), '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  await run([
    ...(await findMmdebstrap(folder)),
    '--quiet',
    '--variant=minbase',
    // Node.js needs this library.
    '--include=libatomic1',
    ...(foreign === undefined ? [] : [`--architectures=${foreign.architecture}`, '--skip=check/qemu']),
    `--keyring=${KEYRING}`,
    // Use the same dpkg options as Debian's slim image.
    '--dpkgopt=force-unsafe-io',
    ...['doc', 'man', 'info', 'locale'].map((name) => `--dpkgopt=path-exclude=/usr/share/${name}/*`),
    '--dpkgopt=path-include=/usr/share/doc/*/copyright',
    SUITE,
    archive,
    ...(await sources()),
  ]);
  const modes = ['--owner=0', '--group=0', '--mode=a+rX'];
  // List only the new paths and not their parent directories, because the engine rejects an archive that
  // contains a directory twice.
  const added = ['local/bin/node', 'local/bin/npm', 'local/lib/node_modules', 'sbin/policy-rc.d'];
  await run(['tar', '-rf', archive, ...modes, '-C', own, ...added.map((path) => `./usr/${path}`)]);
}

/** Installs the given Node.js executable and npm under `prefix`. Downloads are stored in `folder`. */
export async function addNode(prefix: string, folder: string, node: string): Promise<void> {
  const npm = join(prefix, 'lib/node_modules/npm');
  await mkdir(npm, { recursive: true });
  await mkdir(join(prefix, 'bin'));
  // npm is downloaded, because the machine's own copy may depend on other packages of its distribution.
  const words = ['npm', 'pack', NPM, '--pack-destination', folder, '--fetch-retries=0', '--silent'];
  // npm is silent here, so a failure has no details to add to the error below.
  const packed = await tryRun(['timeout', String(NPM_MS / 1000), ...words]);
  if (packed === undefined) throw new Error('the npm registry is not responding');
  await run(['tar', '-xzf', join(folder, packed.trim()), '--strip-components=1', '-C', npm]);
  await chmod(join(npm, 'bin/npm-cli.js'), 0o755);
  await symlink('../lib/node_modules/npm/bin/npm-cli.js', join(prefix, 'bin/npm'));
  await copyFile(node, join(prefix, 'bin/node'));
}

/**
 * Returns the mmdebstrap command. If it is not installed, downloads its package and unpacks it into `folder`,
 * so that the machine is not changed.
 */
async function findMmdebstrap(folder: string): Promise<string[]> {
  if (!existsSync(KEYRING)) throw new Error('mmdebstrap and debian-archive-keyring are not installed');
  // A broken mmdebstrap is treated like a missing one. A failed download is reported below.
  if ((await tryRun(['mmdebstrap', '--version'])) !== undefined) return ['mmdebstrap'];
  await tryRun(['env', '-C', folder, 'apt-get', 'download', 'mmdebstrap']);
  const file = (await readdir(folder)).find((name) => name.endsWith('.deb'));
  if (file === undefined) throw new Error('mmdebstrap is not installed');
  await run(['dpkg-deb', '--extract', join(folder, file), join(folder, 'tool')]);
  // mmdebstrap also runs mmtarfilter from that folder.
  const programs = join(folder, 'tool/usr/bin');
  return ['env', `PATH=${programs}:${process.env['PATH']}`, join(programs, 'mmdebstrap')];
}

/**
 * Returns apt source lines for the mirrors that this machine uses. If there are none, mmdebstrap uses
 * Debian's default mirror.
 */
async function sources(): Promise<string[]> {
  const [main, security] = await Promise.all(
    ['Debian', 'Debian-Security'].map(async (label) => {
      const words = ['apt-get', 'indextargets', '--format', '$(REPO_URI)', `Label: ${label}`];
      // If apt cannot list its mirrors, the default mirror is used.
      return (await tryRun(words))?.split('\n').find((uri) => /^https?:/.test(uri));
    }),
  );
  if (main === undefined) return [];
  const updates = security === undefined ? [] : [`deb ${security} ${SUITE}-security main`];
  return [`deb ${main} ${SUITE} main`, ...updates];
}
