/**
 * A program that serves the tests' image on a node's loopback address until the node stops or its input ends.
 * Port 5001 is public, and port 5002 needs the login `ada:s3cret`. It prints `listening`, and then the path
 * of each request.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { serveImages } from './private-registry.ts';
import { findBusybox } from './test-image.ts';

for (const [port, login] of [
  [5001, undefined],
  [5002, 'ada:s3cret'],
] as const) {
  const server = createServer(({ url }) => process.stdout.write(`${url}\n`));
  await serveImages({ server }, findBusybox() ?? '', login);
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
}
process.stdout.write('listening\n');
process.stdin.resume();
