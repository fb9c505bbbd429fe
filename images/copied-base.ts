import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { cp, mkdir, readFile, realpath, symlink, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expecting, ifMissing } from '@kubelab/component-base/errors';

/** Builds a base image from the host's own programs, for a machine without network access. */
const run = promisify(execFile);
const ROOT = resolve(import.meta.dirname, '..');
export const LOCK_FILE = join(ROOT, 'package-lock.json');

/** A node cannot run without these programs. The others below are copied only if they are installed. */
const REQUIRED = [
  'busybox',
  'dockerd',
  'containerd',
  'containerd-shim-runc-v2',
  'runc',
  'docker',
  'ip',
  'nft',
  'mount',
  'umount',
  'nsenter',
  'unshare',
  // In BusyBox, these would run its own applets instead of the programs that are copied.
  'env',
  'sh',
  'xargs',
  // Saves and the replacement of a node need options that the applets lack.
  'cp',
  'find',
  'rm',
  'tar',
];
/** The image server needs `ldd` to put Node.js into the toolbox image. */
const OPTIONAL = ['xtables-nft-multi', 'bridge', 'conntrack', 'ipvsadm', 'ctr', 'losetup', 'ldd', 'setfattr'];
/**
 * The programs that the terminal and the lesson scripts need. No editor is listed, because BusyBox includes
 * one.
 */
const FOR_LESSONS = ['bash', 'curl', 'jq', 'kubectl', 'script', 'setpriv', 'timeout'];
const LINKS: Readonly<Record<string, string>> = {
  iptables: 'xtables-nft-multi',
  'iptables-restore': 'xtables-nft-multi',
  'iptables-save': 'xtables-nft-multi',
};

/**
 * Creates a root file system with BusyBox, Node.js, the engine, network tools and the production
 * dependencies.
 */
export async function copyMachineFiles(folder: string): Promise<void> {
  for (const path of [
    'bin',
    'etc/ssl/certs',
    'usr/local/bin',
    'usr/sbin',
    'tmp',
    'run',
    'var/lib',
    'root',
    'proc',
    'sys',
    'dev',
    'kubelab',
  ]) {
    await mkdir(join(folder, path), { recursive: true });
  }
  await symlink('/run', join(folder, 'var/run'));
  const programs = new Map<string, string>([['node', process.execPath]]);
  for (const name of [...REQUIRED, ...OPTIONAL, ...FOR_LESSONS]) {
    const path = await findProgram(name);
    if (path !== undefined) programs.set(name, path);
    else if (REQUIRED.includes(name)) throw new Error(`${name} is not installed`);
  }
  const plugins = `/usr/lib/${process.arch === 'arm64' ? 'aarch64' : 'x86_64'}-linux-gnu/xtables`;
  await cp(plugins, join(folder, plugins), { recursive: true }).catch(ifMissing);
  for (const [name, path] of programs) {
    await cp(path, join(folder, name === 'busybox' ? 'bin' : 'usr/local/bin', name), { dereference: true });
    for (const library of await librariesOf(path)) await copyLibrary(library, folder);
  }
  for (const [link, program] of Object.entries(LINKS)) {
    if (programs.has(program)) await symlink(program, join(folder, 'usr/local/bin', link));
  }
  const { stdout: applets } = await run('busybox', ['--list']);
  for (const applet of applets.trim().split('\n')) {
    // BusyBox lists itself as an applet. Real programs take precedence over applets.
    if (applet !== 'busybox' && !programs.has(applet) && !(applet in LINKS))
      await symlink('busybox', join(folder, 'bin', applet));
  }
  await mkdir(join(folder, 'usr/bin'), { recursive: true });
  for (const path of ['bin/sh', 'bin/bash', 'usr/bin/env'])
    if (programs.has(basename(path))) await symlink(`/usr/local/bin/${basename(path)}`, join(folder, path));
  await writeFile(join(folder, 'etc/passwd'), 'root:x:0:0:root:/root:/bin/sh\n');
  await writeFile(join(folder, 'etc/group'), 'root:x:0:\ndocker:x:999:\n');
  await writeFile(join(folder, 'etc/os-release'), 'ID=kubelab\nNAME=kubelab\nPRETTY_NAME="kubelab node"\n');
  await writeFile(join(folder, 'etc/nsswitch.conf'), 'hosts: files dns\n');
  await cp('/etc/ssl/certs/ca-certificates.crt', join(folder, 'etc/ssl/certs/ca-certificates.crt')).catch(
    ifMissing,
  );
  // An installed package has no lock file, and no sources that would need the dependencies.
  if (existsSync(LOCK_FILE)) await copyPackages(join(folder, 'kubelab'));
}

async function findProgram(name: string): Promise<string | undefined> {
  for (const folder of [...(process.env.PATH ?? '').split(':'), '/usr/sbin', '/sbin', '/usr/bin', '/bin']) {
    const path = await realpath(join(folder, name)).catch(expecting('ENOENT', 'ENOTDIR', 'EACCES'));
    if (path !== undefined) return path;
  }
  return undefined;
}

async function librariesOf(program: string): Promise<string[]> {
  // `ldd` exits with 1 for a statically linked program.
  const stdout = (await run('ldd', [program]).catch(expecting('1')))?.stdout ?? '';
  return [...stdout.matchAll(/(?:=> )?(\/[^\s]+) \(0x/g)].map(([, path]) => path ?? '');
}

async function copyLibrary(path: string, folder: string): Promise<void> {
  // Copy the library to the same path in the image, because that is where the dynamic loader looks for it.
  const target = join(folder, path);
  await mkdir(dirname(target), { recursive: true });
  await cp(path, target, { dereference: true });
}

interface LockFile {
  readonly packages: Readonly<
    Record<string, { readonly dev?: boolean; readonly link?: boolean; readonly resolved?: string }>
  >;
}

/** Copies the production dependencies of the lock file. */
async function copyPackages(target: string): Promise<void> {
  const lock = JSON.parse(await readFile(LOCK_FILE, 'utf8')) as LockFile;
  for (const [path, { dev, link, resolved }] of Object.entries(lock.packages)) {
    if (!path.startsWith('node_modules/') || dev === true) continue;
    const to = join(target, path);
    await mkdir(dirname(to), { recursive: true });
    if (link === true) await symlink(join('../'.repeat(path.split('/').length - 1), resolved ?? ''), to);
    else
      await cp(join(ROOT, path), to, {
        recursive: true,
        // Without bundles, the API server reads the texts of `kubectl explain` from declaration files.
        filter: (from) =>
          path.includes('kubernetes-models') || !/\.(md|map|markdown|d\.[cm]?ts)$|\/\.bin$/.test(from),
      }).catch(ifMissing); // The lock file also lists packages for other platforms.
  }
}
