/**
 * The two processes of a simulated Docker Desktop (desktop.ts). `laptop HOME UID STATE` runs in the user's
 * network namespace, and starts `engine HOME UID STATE` in the namespaces that stand for the virtual machine.
 * The laptop accepts connections to the engine's socket and to published ports, and passes their file
 * descriptors to the engine's side, which connects them to their destination.
 */
import { execFileSync, spawn } from 'node:child_process';
import { chownSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { connect, createServer, type NetConnectOpts, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const [role, home = '', uid = '', state = ''] = process.argv.slice(2);
const POLL_MS = 200;
const run = (command: string, ...args: string[]) => execFileSync(command, args, { stdio: 'inherit' });

function laptop(): void {
  const namespaces = ['--net', '--mount', '--uts', '--pid', '--mount-proc', '--kill-child'];
  const words = [...namespaces, process.execPath, import.meta.filename, 'engine', home, uid, state];
  const machine = spawn('setpriv', ['--pdeathsig', 'KILL', 'unshare', ...words], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  machine.once('exit', () => process.exit());
  process.once('SIGTERM', () => machine.send('stop'));
  const leadingTo = (target: NetConnectOpts) =>
    createServer({ pauseOnConnect: true }, (socket) => machine.send(target, socket));
  const path = join(home, '.docker/run/docker.sock');
  leadingTo({ path: '/run/docker.sock' }).listen(path, () => chownSync(path, Number(uid), Number(uid)));

  const published = new Map<number, Server>();
  machine.on('message', (ports: number[]) => {
    for (const [port, server] of published)
      if (!ports.includes(port) && published.delete(port)) server.close();
    for (const port of ports.filter((each) => !published.has(each))) {
      const address = { port, host: '127.0.0.1' };
      // The port may be in use for a moment, while kubelab checks that it is free.
      published.set(
        port,
        leadingTo(address)
          .listen(address)
          .on('error', () => published.delete(port)),
      );
    }
  });
}

function engine(): void {
  // The engine gets its own /run and temporary folder. Of the user's files it sees only the home folder,
  // where it cannot change owners.
  run('mount', '-t', 'tmpfs', 'run', '/run');
  for (const folder of ['/run/data', '/run/home']) mkdirSync(folder);
  run('mount', '--bind', join(state, 'data'), '/run/data');
  const owners = [
    `--create-for-user=${uid}`,
    `--create-for-group=${uid}`,
    '--chown-ignore',
    '--chgrp-ignore',
  ];
  run('bindfs', ...owners, home, '/run/home');
  run('mount', '-t', 'tmpfs', 'tmp', tmpdir());
  mkdirSync(home);
  run('mount', '--move', '/run/home', home);
  // The engine reports this name as its operating system.
  writeFileSync('/run/os-release', 'PRETTY_NAME="Docker Desktop"\n');
  run('mount', '--bind', '/run/os-release', realpathSync('/etc/os-release'));

  const daemon = spawn('dockerd', ['--data-root=/run/data'], { stdio: ['ignore', 'inherit', 'inherit'] });
  daemon.once('exit', () => process.exit());
  process.on('message', (target: NetConnectOpts | 'stop', handle) => {
    if (target === 'stop') return void daemon.kill();
    const client = handle as Socket | undefined;
    if (client === undefined) return;
    client.allowHalfOpen = true;
    const server = connect({ ...target, allowHalfOpen: true });
    client.on('error', () => server.destroy()).pipe(server);
    server.on('error', () => client.destroy()).pipe(client);
  });
  setInterval(() => process.send?.(listeningPorts()), POLL_MS);
}

/**
 * Returns the ports that accept connections on 127.0.0.1. The engine listens on each port that a container
 * publishes.
 */
function listeningPorts(): number[] {
  const rows = readFileSync('/proc/net/tcp', 'utf8').matchAll(
    /: (?:0100007F|00000000):(\w{4}) 0{8}:0000 0A /g,
  );
  return [...rows].map(([, port = '']) => Number.parseInt(port, 16));
}

run('ip', 'link', 'set', 'lo', 'up');
(role === 'laptop' ? laptop : engine)();
