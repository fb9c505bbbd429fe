// The frontend. It serves the web page, and responds to /visit with its own name and the counter's response.
import { readFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { hostname } from 'node:os';
import { json } from 'node:stream/consumers';

const COUNTER_TIMEOUT_MS = 1000;
const me = { pod: hostname(), node: process.env.NODE_NAME };
const page = readFileSync('/app/index.html', 'utf8').replace('$POD', me.pod).replace('$NODE', me.node);

// Calls the counter service. Returns null if it is unavailable, so that the frontend can still respond and
// report the outage.
function askCounter() {
  return new Promise((resolve, reject) => {
    const signal = AbortSignal.timeout(COUNTER_TIMEOUT_MS);
    get('http://counter/', { signal }, (answer) => resolve(json(answer))).on('error', reject);
  }).catch(() => null);
}

async function answer(url) {
  if (url === '/ready') return ['text/plain', 'ready\n'];
  if (url !== '/visit') return ['text/html; charset=utf-8', page];
  return ['application/json', `${JSON.stringify({ ...me, counter: await askCounter() })}\n`];
}

createServer((request, response) => {
  void answer(request.url).then(([type, body]) => {
    response.writeHead(200, { 'content-type': type, 'cache-control': 'no-store' }).end(body);
  });
}).listen(8080, () => console.log(`${me.pod} serves on ${me.node}`));

// PID 1 in a container ignores SIGTERM unless it installs a handler.
process.on('SIGTERM', () => process.exit(0));
