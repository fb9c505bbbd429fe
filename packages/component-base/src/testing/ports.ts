import { randomInt } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

/**
 * Loopback ports that test processes use as locks. The kernel gives a port to only one process, and releases
 * it when that process exits. These ports are below both the labs' ports (20000 and up) and the ephemeral
 * range.
 */
const TURN_PORTS = { engine: 13_997, 'starved core': 13_998, 'built package': 13_999 };
const FIRST_BLOCK_PORT = 14_000;
const PORTS_PER_BLOCK = 100;
const BLOCKS = 60;

function tryListen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).unref();
    server.once('error', () => resolve(undefined));
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}

/**
 * Reserves a number below 60 until this process exits. Tests use it to choose a network or a block of ports.
 */
export async function ownNumber(): Promise<number> {
  const first = randomInt(BLOCKS);
  for (let step = 0; step < BLOCKS; step++) {
    const block = (first + step) % BLOCKS;
    if ((await tryListen(FIRST_BLOCK_PORT + block * PORTS_PER_BLOCK)) !== undefined) return block;
  }
  throw new Error(`other tests hold all ${BLOCKS} blocks of ports starting at ${FIRST_BLOCK_PORT}`);
}

async function* ownPorts(): AsyncGenerator<number, never> {
  for (;;) {
    const guard = FIRST_BLOCK_PORT + (await ownNumber()) * PORTS_PER_BLOCK;
    for (let port = guard + 1; port < guard + PORTS_PER_BLOCK; port++) {
      const server = await tryListen(port);
      if (server === undefined) continue;
      await new Promise((resolve) => server.close(resolve));
      yield port;
    }
  }
}

const ports = ownPorts();

/**
 * Reserves a free port until this process exits, so it is still free when a component starts late or
 * restarts.
 */
export async function freePort(): Promise<number> {
  return (await ports.next()).value;
}

const turns = new Set<keyof typeof TURN_PORTS>();

/**
 * Acquires a machine-wide lock and holds it until this process exits. If it is called at the top level of a
 * test file, no test timeout applies to the wait.
 */
export async function waitForTurn(thing: keyof typeof TURN_PORTS): Promise<void> {
  const port = TURN_PORTS[thing];
  for (let tries = 0; !turns.has(thing); tries++) {
    if ((await tryListen(port)) !== undefined) turns.add(thing);
    else if (tries === 0)
      process.stderr.write(
        `waiting for the ${thing}: it is locked by the test that listens on port ${port}\n`,
      );
    else await delay(100);
  }
}
