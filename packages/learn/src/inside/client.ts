/**
 * Implements `kubelab` and `ssh` inside a lesson. `client.ts kubelab|ssh ARGS…` asks the tutor to run the
 * command, and relays its I/O.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { hostname } from 'node:os';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';

/** Retry the connection, because the tutor may still be starting when a lesson's first script runs. */
const CONNECT_TRIES = 300;
/** The options of ssh that are followed by a value. All options are ignored. */
const SSH_VALUE = /^-[bcDEeFIiJLlmOopQRSWw]$/;

const [program, ...words] = process.argv.slice(2);
const { stdin, stdout, stderr } = process;
if (hostname() !== 'controlplane') fail(`${program} only works on controlplane`);
const socket = await connectToRelay();
const send = (message: object) => socket.write(`${JSON.stringify(message)}\n`);
stdout.on('error', () => process.exit(141));

if (program === 'ssh') callSsh();
else
  send({
    op: 'exec',
    path: `/lesson/kubelab?${new URLSearchParams(words.map((word): [string, string] => ['word', word])).toString()}`,
  });

for await (const line of createInterface({ input: socket })) {
  const { kind, text } = JSON.parse(line) as { kind: string; text: string };
  if (kind !== 'end') (kind === 'data' ? stdout : stderr).write(Buffer.from(text, 'latin1'));
  else if (/^\d*$/.test(text)) stdout.write('', () => process.exit(Number(text)));
  else fail(text);
}
fail('the connection to the lab was lost');

function callSsh(): void {
  const skipOptions = () => {
    while (words[0]?.startsWith('-') === true) words.splice(0, SSH_VALUE.test(words[0]) ? 2 : 1);
  };
  const readsInput = !words.includes('-n');
  const wantsTerminal = words.includes('-t');
  skipOptions();
  const node = words.shift()?.replace(/^.*@/, '') ?? '';
  skipOptions();
  const hasTerminal = stdin.isTTY && (words.length === 0 || wantsTerminal);
  const query = new URLSearchParams({ node, line: words.join(' ') });
  send({ op: 'exec', path: `/lesson/${hasTerminal ? 'terminal' : 'shell'}?${query.toString()}` });
  if (hasTerminal) {
    const sendSize = () => send({ op: 'size', columns: stdout.columns, rows: stdout.rows });
    stdin.setRawMode(true);
    stdout.on('resize', sendSize);
    if (stdout.isTTY) sendSize();
  }
  // An empty string signals the end of the input.
  if (!readsInput) send({ op: 'input', text: '' });
  else
    stdin
      .on('data', (bytes: Buffer) => send({ op: 'input', text: bytes.toString('latin1') }))
      .on('end', () => send({ op: 'input', text: '' }));
}

async function connectToRelay(): Promise<Socket> {
  for (let tries = 0; tries < CONNECT_TRIES; tries++) {
    const attempt = connect('/run/lesson.sock');
    try {
      await once(attempt, 'connect');
      return attempt;
    } catch {
      // The relay may still be starting, so try again.
      await delay(100);
    }
  }
  return fail('the lab is not responding: run "kubelab learn check" on your machine to reconnect');
}

function fail(why: string): never {
  stderr.write(`Error: ${why}\n`);
  process.exit(1);
}
