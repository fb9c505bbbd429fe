/**
 * Runs the operator in separate Linux namespaces, and relays connections into and out of its network
 * namespace.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { errorMessage, harmless, listen } from '@kubelab/component-base';
import { removeTree } from '@kubelab/component-base/remove-tree';
import { findProgram, run } from '@kubelab/lab/processes';
import { buildRoot, type Mount } from './root-folder.ts';

export const LOOPBACK = '127.0.0.1';

/**
 * A script that keeps the Linux namespaces alive, like a pod's pause container. It opens a listening socket
 * in the new network namespace and passes that socket to its parent process. It also receives sockets from
 * the parent, and connects them to the operator's ports.
 */
const HOLDER = `
const net = require('node:net');
const server = net.createServer().listen(process.argv[1], '${LOOPBACK}', () => process.send('', server, () => server.close()));
process.on('disconnect', () => process.exit()).on('message', (port, near) => {
  if (near) require('node:stream').pipeline(near, net.connect({ port, host: '${LOOPBACK}', noDelay: true }), near, () => {});
});`;
const ENTER_ROOT = 'mount -n -a -T "$1" || exit; hostname "$2" 2>/dev/null; shift 2; exec "$@"';

export class Isolation implements Disposable {
  /**
   * The reason why the operator's mount namespace could not be created. See `whyNoNetwork` for its network
   * namespace.
   */
  whyNoMounts: string | undefined;
  whyNoNetwork: string | undefined;
  /** The API proxy's port. The operator's connections to `apiPort` are relayed to it. */
  proxyPort = 0;
  apiPort = 0;
  readonly #stack = new DisposableStack();
  readonly #relays = new Map<number, Promise<number>>();
  #enter: readonly string[] = [];
  #holder: ChildProcess | undefined;

  /**
   * Sets up the namespaces and the relay to the API proxy. `apiPort` is only used if the operator has a
   * separate network namespace.
   */
  async open(wantsOwnNetwork: boolean, apiPort: number): Promise<void> {
    let user: string[] = [];
    const tryMounts = () =>
      run(['unshare', ...user, '--mount', '--uts', '--root=/', 'mount', '-n', '--rbind', '/dev', '/dev']);
    // Try without a user namespace first, because root would lose its access to other users' files inside
    // one.
    await tryMounts()
      .catch(() => {
        // If the cause is not a lack of privileges, the second attempt reports it.
        user = ['--user', '--map-root-user'];
        return tryMounts();
      })
      .catch(
        (error: unknown) =>
          (this.whyNoMounts = process.platform === 'linux' ? errorMessage(error) : 'this is not Linux'),
      );
    this.#enter = ['unshare', ...user];
    let api: Server | undefined;
    if (wantsOwnNetwork && this.whyNoMounts === undefined)
      api = await this.#startHolder(user, apiPort).catch(
        (error: unknown) => void (this.whyNoNetwork = errorMessage(error)),
      );
    if (api === undefined) await listen((api = createServer()), { host: LOOPBACK, port: 0 });
    this.apiPort = this.#serve(api, (socket) => relay(socket, this.proxyPort));
  }

  get hasOwnNetwork(): boolean {
    return this.#holder !== undefined;
  }

  /** Returns a port on the host's loopback interface that forwards to the given port of the operator. */
  hostPort(port: number): Promise<number> {
    const open = async () => {
      const server = createServer({ pauseOnConnect: true });
      await listen(server, { host: LOOPBACK, port: 0 });
      return this.#serve(server, (socket) =>
        this.#holder === undefined
          ? relay(socket, port)
          : this.#holder.send(port, socket, (error) => error && socket.destroy()),
      );
    };
    return this.#relays.getOrInsertComputed(port, () => open());
  }

  /**
   * Returns the command prefix that runs a program with these mounts. `folder` is emptied, and serves as the
   * container's writable layer.
   */
  async prefix(
    folder: string,
    hostname: string,
    mounts: readonly Mount[],
    needed: readonly string[],
  ): Promise<string[]> {
    const [root, table] = [join(folder, 'root'), join(folder, 'fstab')];
    await removeTree(folder);
    await mkdir(root, { recursive: true });
    await writeFile(table, buildRoot(root, mounts, needed));
    const inside = ['unshare', `--root=${root}`, `--wd=${process.cwd()}`, '--'];
    return [
      ...this.#enter,
      '--mount',
      '--uts',
      '/bin/sh',
      '-c',
      ENTER_ROOT,
      'sh',
      table,
      hostname,
      ...inside,
    ];
  }

  [Symbol.dispose](): void {
    this.#stack.dispose();
  }

  async #startHolder(user: readonly string[], apiPort: number): Promise<Server> {
    const [ip, nsenter] = [await findProgram('ip'), await findProgram('nsenter')];
    if (ip === undefined || nsenter === undefined) throw new Error('"ip" or "nsenter" is not installed');
    const words = [
      ...user,
      '--net',
      '/bin/sh',
      '-c',
      '"$0" link set lo up && exec "$@"',
      ip,
      process.execPath,
      '-e',
      HOLDER,
      String(apiPort),
    ];
    const holder = spawn('unshare', words, { detached: true, stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    this.#stack.defer(() => void holder.kill('SIGKILL'));
    let output = '';
    holder.stderr?.on('data', (text: Buffer) => (output += text.toString()));
    const server = await new Promise<Server>((resolve, reject) => {
      holder.once('message', (_, handle) => resolve(handle as Server)).on('error', reject);
      holder.once('close', () => reject(new Error(output.trim())));
    });
    this.#holder = holder;
    const asUser = user.length === 0 ? [] : ['--user', '--preserve-credentials'];
    this.#enter = [nsenter, `--target=${holder.pid}`, ...asUser, '--net', 'unshare'];
    return server;
  }

  #serve(server: Server, onConnection: (socket: Socket) => unknown): number {
    this.#stack.defer(() => void server.close());
    server.on('connection', (socket: Socket) =>
      onConnection(socket.setNoDelay().on('error', harmless('the socket closes'))),
    );
    return (server.address() as AddressInfo).port;
  }
}

function relay(near: Socket, port: number): void {
  pipeline(near, connect({ port, host: LOOPBACK, noDelay: true }), near, () => undefined);
}
