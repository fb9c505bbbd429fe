/** Uses containerd's `ctr` for what CRI lacks, such as image archives, tags and pushes. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, mkdtempDisposable, rmdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { harmless } from '@kubelab/component-base/errors';
import { freeChunks } from '@kubelab/component-base/free-chunks';
import { ARCH, type RegistryCredentials, RuntimeError } from '../../core/runtime.ts';

/** containerd's namespace for Kubernetes. */
const NAMESPACE = 'k8s.io';
const ERROR_CHARS_MAX = 2000;

export class Ctr {
  readonly #socket: string;
  readonly #localFlags = new Map<string, readonly string[]>();

  constructor(socket: string) {
    this.#socket = socket;
  }

  #spawn(args: readonly string[]): ChildProcessWithoutNullStreams {
    // Suppress deprecation warnings, which would be mixed into error messages.
    const env = { ...process.env, CONTAINERD_SUPPRESS_DEPRECATION_WARNINGS: 'true' };
    return spawn('ctr', ['--address', this.#socket, '--namespace', NAMESPACE, ...args], { env });
  }

  /**
   * Returns the leading arguments of a `ctr images` command, with `--local` if ctr supports it. Without that
   * flag, ctr 2.0 and later delegates the work to containerd and prints progress. ctr 1.6 does not have the
   * flag.
   */
  async #images(verb: 'import' | 'export' | 'tag' | 'push'): Promise<string[]> {
    const flags =
      this.#localFlags.get(verb) ??
      (/^\s*--local\b/m.test(await this.#run(['images', verb, '--help'])) ? ['--local'] : []);
    this.#localFlags.set(verb, flags);
    return ['images', verb, ...flags];
  }

  /** Runs `ctr` and returns its stdout. On failure, throws an error that contains the end of its stderr. */
  async #run(args: readonly string[], input?: Readable): Promise<string> {
    const child = this.#spawn(args);
    let output = '';
    let problem = '';
    child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString('utf8')));
    child.stderr.on('data', (chunk: Buffer) => {
      problem = (problem + chunk.toString('utf8')).slice(-ERROR_CHARS_MAX);
    });
    const ended = exitOf(child);
    const sent = input === undefined ? child.stdin.end() : pipeline(input, freeChunks, child.stdin);
    const [code, written] = await Promise.allSettled([ended, sent]);
    if (code.status === 'rejected') throw code.reason;
    if (code.value !== 0)
      throw new RuntimeError('refused', problem.trim() || `ctr exited with ${code.value}`);
    if (written.status === 'rejected') throw written.reason;
    return output;
  }

  /** Imports an archive, and returns the names of its images. */
  async import(tar: Readable): Promise<string[]> {
    tar.on('error', harmless('the pipeline reports it'));
    // Without a platform, ctr also requires compatible ones, such as 386, which an archive may only list.
    const output = await this.#run(
      [...(await this.#images('import')), '--platform', `linux/${ARCH}`, '-'],
      tar,
    );
    return [...output.matchAll(/^unpacking (\S+)/gm)].map(([, name = '']) => name);
  }

  async tag(image: string, name: string): Promise<void> {
    await this.#run([...(await this.#images('tag')), '--force', image, name]);
  }

  async untag(name: string): Promise<void> {
    await this.#run(['images', 'remove', name]);
  }

  /** Deletes the leases that keep the layers of interrupted pulls for a day, and then all unused layers. */
  async collectGarbage(): Promise<void> {
    // Only the deletion of a lease waits for the garbage collector, so there has to be at least one.
    await this.#run(['leases', 'create', '--expires', '1h']);
    const leases =
      (await this.#run(['leases', 'list'])).match(/^\S+(?=.*containerd\.io\/gc\.expire)/gm) ?? [];
    await this.#run(['leases', 'delete', '--sync', '--', ...leases]);
  }

  async push(name: string, credentials: RegistryCredentials | undefined): Promise<void> {
    const push = await this.#images('push');
    // As in Docker, a registry on this machine is accessed without TLS.
    const localHost = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])(:\d+)?(?=\/)/.exec(name)?.[0];
    if (localHost !== undefined) push.push('--plain-http');
    if (credentials === undefined) return void (await this.#run([...push, name]));

    const login = `${credentials.username}:${credentials.password}`;
    if (localHost === undefined) return void (await this.#run([...push, '--user', login, name]));

    // The lab's registry gets its password in a header, because other users of the host can read arguments.
    await using hosts = await mkdtempDisposable(join(tmpdir(), 'kubelet-hosts-'));
    const header = `authorization = "Basic ${Buffer.from(login).toString('base64')}"`;
    await mkdir(join(hosts.path, localHost));
    await writeFile(
      join(hosts.path, localHost, 'hosts.toml'),
      `[host."http://${localHost}".header]\n${header}\n`,
    );
    await this.#run([...push, '--hosts-dir', hosts.path, name]);
  }

  /**
   * Writes an archive like `docker save`. `begin` returns the destination, and is only called if there is
   * something to write.
   */
  async save(names: readonly string[], begin: () => Writable): Promise<void> {
    const exporting = await this.#images('export');
    const child = this.#spawn([...exporting, '--platform', `linux/${ARCH}`, '-', ...names]);
    let problem = '';
    child.stderr.on('data', (chunk: Buffer) => (problem += chunk.toString('utf8')));
    child.stdin.end();
    let target: Writable | undefined;
    const ended = exitOf(child);
    for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
      target ??= begin();
      if (!target.write(chunk) && !target.destroyed) await once(target, 'drain');
    }
    if ((await ended) === 0 && target !== undefined) target.end();
    else if (target === undefined)
      throw new RuntimeError('refused', problem.trim() || 'ctr exported nothing');
    else target.destroy();
  }

  /** Returns the command that mounts the files of an exited container. */
  async mountCommand(snapshot: string, folder: string): Promise<string[]> {
    return (await this.#run(['snapshots', 'mounts', folder, snapshot])).trim().split(/\s+/);
  }

  /** Returns all files of an image as a tar archive. */
  async export(image: string): Promise<Readable> {
    const folder = await mkdtemp(join(tmpdir(), 'kubelet-image-'));
    await this.#run(['images', 'mount', image, folder]);
    const tar = spawn('tar', ['-c', '-C', folder, '.'], { stdio: ['ignore', 'pipe', 'ignore'] });
    tar.once('close', () => {
      const unmounted = this.#run(['images', 'unmount', '--rm', folder]).then(() => rmdir(folder));
      unmounted.catch(harmless('the mount is removed when the node next starts'));
    });
    return tar.stdout;
  }
}

function exitOf(child: ChildProcessWithoutNullStreams): Promise<number | null> {
  return new Promise((resolve, reject) => {
    child.once('error', (cause) => {
      reject(new RuntimeError('refused', 'ctr, which comes with containerd, is not installed', { cause }));
    });
    child.once('close', resolve);
  });
}
