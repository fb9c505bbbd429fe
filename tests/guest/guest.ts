import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, rmSync } from 'node:fs';
import { appendFile, mkdir, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { eventually } from '@kubelab/component-base/testing';
import { composeImage } from '../../packages/lab/src/compose/file.ts';
import { execute, must, type Outcome, type RunOptions } from '../support/lab.ts';
import type { Architecture } from './architecture.ts';
import { makeEngineDisk } from './arm64-files.ts';
import { CACHE, host } from './cache.ts';
import { emulatorCommand, ENGINE_DISK, MACHINES } from './emulator.ts';
import { CHECKOUT, type HomeImages, makeHomeDisk, MEMBERS_ARCHIVE } from './home-disk.ts';
import { ensureSystem, USER } from './system-disk.ts';

export type Login = 'root' | typeof USER.name;

/** Emulation is about twenty times slower than the host, so the timeout is long. */
export const PATIENCE_MS = 20 * 60_000;

/**
 * A virtual machine that starts from a fresh copy of the system. It is reachable only by ssh on a loopback
 * port.
 */
export class Guest {
  /**
   * The folder with the VM's disks and logs. To open a shell in the VM, run `ssh -F ssh-config root` in this
   * folder.
   */
  readonly folder: string;
  readonly #architecture: Architecture;
  readonly #images: HomeImages;
  #isImageLoaded = false;
  #qemu: ChildProcess | undefined;

  /** On an arm64 guest, the container engine always has the node image preloaded. */
  constructor({ architecture = 'amd64', ...images }: HomeImages & { readonly architecture?: Architecture }) {
    this.folder = join(CACHE, architecture === 'amd64' ? 'run' : `run-${architecture}`);
    this.#architecture = architecture;
    this.#images = images;
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Creates and boots a new guest, unless one is already running. */
  async ensure(): Promise<void> {
    if (this.#qemu !== undefined) return;
    const { disk } = await ensureSystem(this.#architecture);
    await mkdir(this.folder, { recursive: true });
    await host('cp', '--sparse=always', disk, this.#at('system.raw'));
    await host('truncate', '--size=1G', this.#at('swap.raw'));
    if (this.#architecture === 'arm64') await makeEngineDisk(this.#at(ENGINE_DISK));
    await makeHomeDisk(this.#at('home.raw'), this.#images, this.#architecture);
    this.#isImageLoaded = false;
    await this.boot();
  }

  /**
   * Loads the node image into the engine from an archive, as a user would on an offline machine. Also tags it
   * with the name that the Compose file uses.
   */
  async loadImage(): Promise<void> {
    if (this.#isImageLoaded) return;
    const loaded = await this.ok(USER.name, `docker load --quiet --input ${MEMBERS_ARCHIVE}`);
    await this.ok(USER.name, `docker tag ${loaded.trim().split(' ').at(-1)} ${composeImage()}`);
    this.#isImageLoaded = true;
  }

  async boot(): Promise<void> {
    const system = await ensureSystem(this.#architecture);
    const port = await freePort();
    await writeFile(this.#at('ssh-config'), sshConfig(this.folder, system.key, port));
    const output = openSync(this.#at('console.log'), 'a');
    // setpriv kills the guest when this process exits, for any reason.
    const words = ['--pdeathsig', 'KILL', ...(await emulatorCommand(system, port))];
    const qemu = spawn('setpriv', words, { cwd: this.folder, stdio: ['ignore', output, output] });
    this.#qemu = qemu;
    const isUp = async () => qemu.exitCode !== null || (await this.#ssh(['root', 'true'])).code === 0;
    await eventually('the guest answers', isUp, PATIENCE_MS, 3000);
    if (qemu.exitCode !== null) throw new Error(`QEMU has exited; see ${this.#at('console.log')}`);
    await this.run('root', 'systemctl is-system-running --wait');
  }

  /** Kills the guest immediately. Anything that its kernel has not yet written to disk is lost. */
  async pullPlug(): Promise<void> {
    const qemu = this.#qemu;
    if (qemu?.kill('SIGKILL') === true) await once(qemu, 'exit');
    this.#qemu = undefined;
  }

  /** Stops the guest and removes its disks. The logs stay until the next run. */
  async remove(): Promise<void> {
    if (process.env.KUBELAB_GUEST_KEEP !== undefined && this.#qemu?.exitCode === null) {
      process.stdout.write(`The guest runs until it is powered off: ssh -F ${this.#at('ssh-config')} root\n`);
      await once(this.#qemu, 'exit');
    }
    await this.pullPlug();
    for (const disk of MACHINES[this.#architecture].disks) await rm(this.#at(disk), { force: true });
  }

  /** Runs a shell command in the guest's checkout. */
  async run(login: Login, line: string, options: RunOptions = {}): Promise<Outcome> {
    const startMs = performance.now();
    const outcome = await this.#ssh([login, `cd ${CHECKOUT} && ${line}`], options);
    const seconds = Math.round((performance.now() - startMs) / 1000);
    const entry = `${login}$ ${line}\n${outcome.stdout}${outcome.stderr}[exit ${outcome.code} after ${seconds} s]\n`;
    await appendFile(this.#at('commands.log'), entry);
    return outcome;
  }

  async ok(login: Login, line: string, options: RunOptions = {}): Promise<string> {
    return must(line, await this.run(login, line, options));
  }

  /**
   * Forwards a loopback port of the host to a port of the guest until the guest stops, and returns the host's
   * port.
   */
  async forward(guestPort: number): Promise<number> {
    const port = await freePort();
    const way = `127.0.0.1:${port}:127.0.0.1:${guestPort}`;
    must('ssh -L', await this.#ssh(['-O', 'forward', '-L', way, 'root']));
    return port;
  }

  #ssh(words: readonly string[], options: RunOptions = {}): Promise<Outcome> {
    return execute('ssh', ['-F', this.#at('ssh-config'), ...words], {
      timeoutMs: 2 * PATIENCE_MS,
      ...options,
    });
  }

  #at(name: string): string {
    return join(this.folder, name);
  }
}

/**
 * Generates an ssh config with one `Host` entry per user. Each user's commands share one connection, because
 * logging in takes seconds.
 */
function sshConfig(folder: string, key: string, port: number): string {
  return `Host root
  User root
Host ${USER.name}
  User ${USER.name}
Host *
  HostName 127.0.0.1
  Port ${port}
  IdentityFile "${key}"
  IdentitiesOnly yes
  BatchMode yes
  ConnectTimeout 120
  StrictHostKeyChecking no
  UserKnownHostsFile /dev/null
  LogLevel ERROR
  ControlMaster auto
  ControlPath "${folder}/ssh-%r-%p"
  ControlPersist yes
`;
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
