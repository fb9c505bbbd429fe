// The counter: each request adds one to the number in a file of the claim.
import { constants, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { hostname } from 'node:os';

const FILE = '/data/count';
const me = { pod: hostname(), node: process.env.NODE_NAME };

function countOne() {
  const count = (existsSync(FILE) ? Number(readFileSync(FILE, 'utf8')) : 0) + 1;
  // The file is overwritten but never emptied, so that a node may die at any moment.
  writeFileSync(FILE, `${count}\n`, { flag: constants.O_WRONLY | constants.O_CREAT, flush: true });
  return count;
}

createServer((request, response) => {
  response.end(request.url === '/ready' ? 'ready\n' : JSON.stringify({ ...me, count: countOne() }));
}).listen(8080, () => console.log(`${me.pod} counts on ${me.node}`));

// A container's first process only ends on SIGTERM if it says so.
process.on('SIGTERM', () => process.exit(0));
