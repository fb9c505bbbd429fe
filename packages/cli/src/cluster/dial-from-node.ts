import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { Duplex, PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { harmless } from '@kubelab/component-base/errors';
import type { OpenLab } from '@kubelab/lab';
import { describeLab, findMember, type MemberPlan, membersOf } from '@kubelab/lab/plan';

const CONNECT_MS = 10_000;

/**
 * Connects its standard input and output to a TCP port. It writes one byte first, to signal that the
 * connection is open.
 */
const RELAY = `
const [, host, port] = process.argv;
const socket = require('net').connect({ host, port, allowHalfOpen: true, noDelay: true, timeout: ${CONNECT_MS} });
socket.on('timeout', () => socket.destroy(new Error('the connection timed out')));
socket.on('error', (error) => process.stderr.write(error.message, () => process.exit(1)));
socket.on('end', () => process.stdout.write('', () => process.exit()));
socket.on('connect', () => {
  process.stdout.write('+');
  process.stdin.pipe(socket.setTimeout(0)).pipe(process.stdout);
});`;

/**
 * Opens a connection from one of the lab's running nodes, for addresses that only the lab's network can reach
 * and that have no pod.
 */
export async function dialFromNode(lab: OpenLab, host: string, port: number): Promise<Duplex> {
  const states = await lab.driver.status(lab);
  const node = membersOf(lab.plan, 'node').find(
    ({ name }) => states.get(name)?.state === 'running' && states.get(name)?.isCut !== true,
  );
  if (node === undefined) throw new Error('no node is running and connected to the network');
  return dialFrom(lab, node, host, port);
}

/** Connects to a port on the loopback interface of a member, which may be in a container or on a node. */
export function dialLoopback(lab: OpenLab, member: MemberPlan, port: number): Promise<Duplex> {
  const { hasContainers, needsEngine } = describeLab(lab.plan);
  const place = findMember(lab.plan, member.host ?? '') ?? member;
  const isInside = needsEngine || (hasContainers && place.kind === 'node');
  return isInside ? dialFrom(lab, place, '127.0.0.1', port) : dial('127.0.0.1', port);
}

export async function dial(host: string, port: number): Promise<Duplex> {
  const socket = connect({ host, port, allowHalfOpen: true, noDelay: true, timeout: CONNECT_MS });
  socket.on('timeout', () => socket.destroy(new Error('the connection timed out')));
  await once(socket.on('error', harmless('the stream ends with the error')), 'connect');
  return socket.setTimeout(0);
}

/** Opens a connection from inside a member's container or namespaces. */
async function dialFrom(lab: OpenLab, member: MemberPlan, host: string, port: number): Promise<Duplex> {
  const program = describeLab(lab.plan).usesHostPrograms ? process.execPath : 'node';
  const [command = '', ...args] = await lab.driver.shellCommand(lab, member, [
    program,
    '-e',
    RELAY,
    '--',
    host,
    `${port}`,
  ]);
  const child = spawn(command, args);
  await once(child, 'spawn');
  const complaint = text(child.stderr);
  await once(child.stdout, 'readable');
  if (String(child.stdout.read(1)) !== '+')
    throw new Error(`${member.name} cannot connect to port ${port} of ${host}: ${(await complaint).trim()}`);
  // The relay exits when the server has finished. Its closed input must not abort the stream, because output
  // may still be buffered.
  const input = new PassThrough();
  input
    .pipe(child.stdin)
    .on('error', harmless('the connection ends with the output of the process'))
    .on('close', () => input.resume());
  // The type declarations lack this documented form, a pair of Node.js streams.
  return Duplex.from({ readable: child.stdout, writable: input } as never)
    .on('error', harmless('destroying this stream also counts as an error'))
    .once('close', () => child.kill());
}
