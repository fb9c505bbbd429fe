// The counter. Each request increments a number that is stored in a file on the persistent volume.
import { constants, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

const FILE = '/data/count';
const me = { pod: hostname(), node: process.env.NODE_NAME };

function countOne() {
  const count = (statSync(FILE, { throwIfNoEntry: false }) ? Number(readFileSync(FILE, 'utf8')) : 0) + 1;
  // The file is overwritten but never truncated, so the count survives even if the node dies during a write.
  writeFileSync(FILE, `${count}\n`, { flag: constants.O_WRONLY | constants.O_CREAT, flush: true });
  return count;
}

createServer((request, response) => {
  response.end(request.url === '/ready' ? 'ready\n' : JSON.stringify({ ...me, count: countOne() }));
}).listen(8080, () => console.log(`${me.pod} counts on ${me.node}`));

// PID 1 in a container ignores SIGTERM unless it installs a handler.
process.on('SIGTERM', () => process.exit(0));
