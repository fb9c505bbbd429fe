/**
 * Relays messages between clients on the lesson's first node and the tutor (the host process that serves
 * lessons). Clients connect to a Unix socket, and the relay talks to the tutor over stdin and stdout. Each
 * JSON line is tagged with the client's ID, so that replies reach the right client.
 */
import { rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

const SOCKET = '/run/lesson.sock';
/** A client is disconnected if it has this many unread bytes. */
const UNREAD_BYTES_MAX = 64 << 20;

const clients = new Map<number, Socket>();
const ids = { next: 1 };

rmSync(SOCKET, { force: true });
createServer((client) => {
  const id = ids.next++;
  clients.set(id, client);
  const lines = createInterface({ input: client });
  lines.on('line', (line) => process.stdout.write(`{"id":${id},${line.slice(1)}\n`));
  lines.on('error', () => client.destroy());
  client.on('error', () => client.destroy());
  client.on('close', () => {
    clients.delete(id);
    process.stdout.write(`{"id":${id},"op":"end"}\n`);
  });
}).listen(SOCKET);

for await (const line of createInterface({ input: process.stdin })) {
  const client = clients.get((JSON.parse(line) as { id: number }).id);
  if (client !== undefined && client.writableLength > UNREAD_BYTES_MAX) client.destroy();
  else client?.write(`${line}\n`);
}
process.exit(0);
