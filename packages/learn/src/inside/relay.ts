/**
 * Runs on the lesson's first node, with the tutor at its standard input and output. Each client of its socket is one call: the relay adds
 * the call's number to the client's lines of JSON, and gives the client those that the tutor sends for that number.
 */
import { rmSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

const SOCKET = '/run/lesson.sock';
/** A client that has left this much unread is dropped. */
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
